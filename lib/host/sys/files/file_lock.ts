import { errnoName, lastError } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";
import { LOCK_EXCLUSIVE_NOW, LOCK_SHARED_NOW } from "../ffi/platform_table.ts";

/** The maximum number of retries after EINTR, which even a non-blocking flock(2) can return. */
const INTERRUPTIONS_MAX = 100;

/**
 * Takes the exclusive lock of an open file without waiting: true when this process has it now, false when another open
 * file has it. The kernel releases it when the last descriptor of this open file is closed, thus also when the process
 * dies. Throws what flock(2) reports otherwise.
 */
export function tryLockExclusive(fd: number): boolean {
  return tryLock(fd, LOCK_EXCLUSIVE_NOW);
}

/** Like `tryLockExclusive`, for a lock that many open files can have at once. */
export function tryLockShared(fd: number): boolean {
  return tryLock(fd, LOCK_SHARED_NOW);
}

function tryLock(fd: number, operation: number): boolean {
  for (let interruptions = 0;; interruptions++) {
    if (libc().flock(fd, operation) === 0) return true;
    const errno = libc().errno();
    const name = errnoName(errno);
    if (name === "EAGAIN" || name === "EWOULDBLOCK") return false;
    if (name !== "EINTR" || interruptions === INTERRUPTIONS_MAX) {
      throw lastError(`locking file descriptor ${fd}`, errno);
    }
  }
}
