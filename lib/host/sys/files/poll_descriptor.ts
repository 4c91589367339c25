import { libc } from "../ffi/libc.ts";
import { POLL_FAILED, POLL_HUNG_UP, POLL_READABLE, POLL_WRITABLE } from "../ffi/platform_table.ts";

/**
 * The layout of `struct pollfd`, the same on every platform: the descriptor, then `events` and `revents` with 16 bits
 * each.
 */
const ASKED_AT = 4;
const FOUND_AT = 6;
const POLLFD_BYTES = 8;
/** The maximum number of retries after a signal, which fails even a `poll` that does not wait. */
const INTERRUPTIONS_MAX = 8;

/**
 * Whether the other end of a pipe or socket is closed, tested without writing to it. False for files, and if the kernel
 * does not report it.
 */
export function isHungUp(fd: number): boolean {
  // Request no events, because `poll` always reports errors and hang-ups.
  return (poll(fd, 0, 0) & (POLL_FAILED | POLL_HUNG_UP)) !== 0;
}

/** Blocks until reading from `fd` would not wait, for at most `timeoutMs`. */
export function isReadableWithin(fd: number, timeoutMs: number): boolean {
  const untilMs = performance.now() + timeoutMs;
  // Poll in a loop, because a signal makes `poll` return before the timeout.
  do {
    if (poll(fd, POLL_READABLE, Math.max(0, Math.ceil(untilMs - performance.now()))) !== 0) return true;
  } while (performance.now() < untilMs);
  return false;
}

/** Returns the indexes of the descriptors from which reading would not wait; all of them if the kernel cannot tell. */
export function readableAmong(fds: readonly number[]): number[] {
  const question = new DataView(new ArrayBuffer(fds.length * POLLFD_BYTES));
  fds.forEach((fd, index) => {
    question.setInt32(index * POLLFD_BYTES, fd, true);
    question.setInt16(index * POLLFD_BYTES + ASKED_AT, POLL_READABLE, true);
  });
  let count = fds.length === 0 ? 0 : -1;
  for (let interruptions = 0; count < 0 && interruptions <= INTERRUPTIONS_MAX; interruptions++) {
    count = libc().poll(new Uint8Array(question.buffer), fds.length, 0);
  }
  if (count === 0) return [];
  return [...fds.keys()].filter((index) => count < 0 || question.getInt16(index * POLLFD_BYTES + FOUND_AT, true) !== 0);
}

/** Whether a small write to `fd` would not wait. */
export function isWritable(fd: number): boolean {
  return poll(fd, POLL_WRITABLE, 0) !== 0;
}

/** Calls poll(2) for one descriptor and returns its `revents`. */
function poll(fd: number, events: number, timeoutMs: number): number {
  const question = new DataView(new ArrayBuffer(POLLFD_BYTES));
  question.setInt32(0, fd, true);
  question.setInt16(ASKED_AT, events, true);
  return libc().poll(new Uint8Array(question.buffer), 1, timeoutMs) === 1 ? question.getInt16(FOUND_AT, true) : 0;
}
