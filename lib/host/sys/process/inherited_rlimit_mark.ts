import { textIfReadable } from "../files/read_if_readable.ts";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/** How /proc/PID/limits names the limit: its soft and its hard value follow. */
const LIMIT_LINE = /^Max file locks +\d+ +(\d+) /m;

/**
 * Marks this process and everything that it will start with a number below 2^63. It is kept as a resource limit that no kernel
 * since Linux 2.4.25 looks at: that of file locks. The kernel passes limits on to every child, whatever becomes of parents,
 * sessions, groups and environments, and lets nobody but root raise one again.
 *
 * False where the platform has no such limit, or where this process has a lower one already.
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
