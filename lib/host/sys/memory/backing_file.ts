import { fstatSync, type Stats } from "node:fs";
import { CellError } from "../../../base/mod.ts";
import { attempt, errnoName, systemError } from "../ffi/errno.ts";
import { memoryFunctions } from "./libc_bindings.ts";
import { currentPlatform, FILE_TYPE_MASK, OTHERS_MASK } from "../ffi/platform_table.ts";
import { effectiveUserId } from "../process/effective_user.ts";

/** The maximum number of retries of an allocation after EINTR. */
const INTERRUPTIONS_MAX = 100;

/** Rounds `byteCount` up to the size that the kernel gives a shared memory file. */
export function fileBytes(byteCount: number): number {
  const { sizeMultipleBytes } = currentPlatform().memory;
  return Math.ceil(byteCount / sizeMultipleBytes) * sizeMultipleBytes;
}

/**
 * Reserves memory for a range of a file. Without that, the first access to a page kills the process with SIGBUS if
 * memory is short. Throws RESOURCE_EXHAUSTED.
 */
export function allocateFile(fd: number, offset: number, byteCount: number): void {
  if (!currentPlatform().memory.canAllocate) return;
  const { posix_fallocate } = memoryFunctions();
  for (let interruptions = 0;; interruptions++) {
    const errno = posix_fallocate(fd, offset, byteCount);
    if (errno === 0) return;
    const name = errnoName(errno);
    if (name !== "EINTR" || interruptions === INTERRUPTIONS_MAX) {
      throw systemError(`allocating ${byteCount} bytes of shared memory`, name);
    }
  }
}

/** Throws unless an open file is shared memory of exactly the expected size that only this user can open. */
export function verifyOpen(fd: number, byteCount: number, what: string): void {
  verifyStats(attempt(`opening ${what}`, () => fstatSync(fd)), byteCount, what);
}

/**
 * Like `verifyOpen`, for the result of `stat`. Use it before opening: a device or a pipe may have side effects or
 * block.
 */
export function verifyStats({ mode, uid, size }: Stats, byteCount: number, what: string): void {
  const type = mode & FILE_TYPE_MASK;
  if (!currentPlatform().memory.fileTypes.includes(type)) {
    throw refusal(what, "shared memory", `a file of type 0o${type.toString(8)}`);
  }
  if (uid !== effectiveUserId()) {
    throw refusal(what, `memory of user ${effectiveUserId()}`, `memory of user ${uid}`, "PERMISSION_DENIED");
  }
  if ((mode & OTHERS_MASK) !== 0) {
    throw refusal(what, "memory for its owner only", `mode 0o${(mode & ~FILE_TYPE_MASK).toString(8)}`);
  }
  if (size !== fileBytes(byteCount)) throw refusal(what, `${fileBytes(byteCount)} bytes`, `${size}`);
}

/** Returns the error for invalid shared memory offered by a peer. */
export function refusal(
  what: string,
  expected: string,
  found: string,
  code: "FAILED_PRECONDITION" | "PERMISSION_DENIED" = "FAILED_PRECONDITION",
): CellError {
  return new CellError(code, `opening ${what}: expected ${expected}, found ${found}`);
}
