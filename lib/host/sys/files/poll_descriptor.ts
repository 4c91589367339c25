import { libc } from "../ffi/libc.ts";
import { POLL_FAILED, POLL_HUNG_UP, POLL_READABLE, POLL_WRITABLE } from "../ffi/platform_table.ts";

/** struct pollfd of poll(2), the same everywhere: the descriptor, then what is asked and what was found as 16 bits each. */
const ASKED_AT = 4;
const FOUND_AT = 6;
const POLLFD_BYTES = 8;

/**
 * Whether the other end of a pipe or socket is closed, so that writing into it is of no use. A writer learns that otherwise
 * by writing only. False for files, and for what the kernel does not tell.
 */
export function isHungUp(fd: number): boolean {
  // Nothing is asked for: these two are told in any case.
  return (poll(fd, 0, 0) & (POLL_FAILED | POLL_HUNG_UP)) !== 0;
}

/** Blocks until reading from `fd` would not wait, for at most `timeoutMs`. */
export function isReadableWithin(fd: number, timeoutMs: number): boolean {
  const untilMs = performance.now() + timeoutMs;
  // A signal ends the wait early.
  do {
    if (poll(fd, POLL_READABLE, Math.max(0, Math.ceil(untilMs - performance.now()))) !== 0) return true;
  } while (performance.now() < untilMs);
  return false;
}

/** Whether a small write to `fd` would not wait. */
export function isWritable(fd: number): boolean {
  return poll(fd, POLL_WRITABLE, 0) !== 0;
}

/** The events that were found. */
function poll(fd: number, events: number, timeoutMs: number): number {
  const question = new DataView(new ArrayBuffer(POLLFD_BYTES));
  question.setInt32(0, fd, true);
  question.setInt16(ASKED_AT, events, true);
  return libc().poll(new Uint8Array(question.buffer), 1, timeoutMs) === 1 ? question.getInt16(FOUND_AT, true) : 0;
}
