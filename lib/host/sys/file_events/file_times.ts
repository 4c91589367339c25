import { futimesSync, lutimesSync } from "node:fs";
import { nameBytes, systemPath } from "./file_names.ts";
import { fileFunctions } from "./libc_bindings.ts";

const AT_FDCWD = -100;
const AT_SYMLINK_NOFOLLOW = 0x100;
/** A millisecond in the unit of file times. */
export const MILLISECOND_NS = 1_000_000n;
const SECOND_NS = 1_000_000_000n;

/**
 * Sets the modification and access times of a path, without following a link. On Linux it keeps the nanoseconds, which
 * the runtime would round. Throws like `lutimesSync`.
 */
export function setFileTime(path: string, timeNs: bigint): void {
  const isSet = process.platform === "linux" &&
    fileFunctions().utimensat(AT_FDCWD, nameBytes(`${path}\0`), timesOf(timeNs), AT_SYMLINK_NOFOLLOW) === 0;
  // After a failure on Linux, this call fails too, and throws the runtime's usual error.
  if (!isSet) lutimesSync(systemPath(path), dateOf(timeNs), dateOf(timeNs));
}

/** Like `setFileTime`, for an open file. */
export function setOpenFileTime(fd: number, timeNs: bigint): void {
  const isSet = process.platform === "linux" && fileFunctions().futimens(fd, timesOf(timeNs)) === 0;
  if (!isSet) futimesSync(fd, dateOf(timeNs), dateOf(timeNs));
}

/** Returns two equal `struct timespec`. */
function timesOf(timeNs: bigint): BigInt64Array {
  const fraction = (timeNs % SECOND_NS + SECOND_NS) % SECOND_NS;
  const seconds = (timeNs - fraction) / SECOND_NS;
  return BigInt64Array.of(seconds, fraction, seconds, fraction);
}

function dateOf(timeNs: bigint): Date {
  return new Date(Number(timeNs / MILLISECOND_NS));
}
