import { lutimesSync } from "node:fs";
import { nameBytes, systemPath } from "./file_names.ts";
import { fileFunctions } from "./libc_bindings.ts";

const AT_FDCWD = -100;
const AT_SYMLINK_NOFOLLOW = 0x100;
const MILLISECOND_NS = 1_000_000n;
const SECOND_NS = 1_000_000_000n;

/**
 * Sets the modification and access times of a path, without following a link. On Linux it keeps the nanoseconds, which
 * the runtime would round. Throws like `lutimesSync`.
 */
export function setFileTime(path: string, timeNs: bigint): void {
  if (process.platform === "linux") {
    const fraction = (timeNs % SECOND_NS + SECOND_NS) % SECOND_NS;
    const seconds = (timeNs - fraction) / SECOND_NS;
    const times = BigInt64Array.of(seconds, fraction, seconds, fraction);
    if (fileFunctions().utimensat(AT_FDCWD, nameBytes(`${path}\0`), times, AT_SYMLINK_NOFOLLOW) === 0) return;
  }
  // After a failure on Linux, this call fails too, and throws the runtime's usual error.
  const time = new Date(Number(timeNs / MILLISECOND_NS));
  lutimesSync(systemPath(path), time, time);
}
