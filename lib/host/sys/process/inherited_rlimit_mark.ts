import { textIfReadable } from "../files/read_if_readable.ts";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/** Matches the limit's line in /proc/PID/limits, and captures the hard limit. */
const LIMIT_LINE = /^Max file locks +\d+ +(\d+) /m;

/**
 * Marks this process and its future descendants with a number below 2^63. The mark is stored as the resource limit for
 * file locks, which Linux has ignored since 2.4.25. Limits survive changes of parent, session, group and environment,
 * and only root can raise them.
 *
 * Returns false if the platform has no such limit, or if this process's limit is already lower.
 */
export function markWithDescendants(mark: bigint): boolean {
  const { unusedLimit } = currentPlatform();
  if (unusedLimit === undefined) return false;
  // struct rlimit { rlim_t soft, hard; }
  return libc().setrlimit(unusedLimit, new Uint8Array(BigUint64Array.of(mark, mark).buffer)) === 0;
}

/** The mark that a process carries; undefined for one without, and where none can be read. */
export function inheritedMark(pid: number | "self"): bigint | undefined {
  const mark = LIMIT_LINE.exec(textIfReadable(`/proc/${pid}/limits`) ?? "")?.[1];
  return mark === undefined ? undefined : BigInt(mark);
}
