import { KIB, orElse } from "../../../base/mod.ts";
import { textIfReadable } from "../files/read_if_readable.ts";

/**
 * Returns this process's anonymous memory, or its resident set size if there is no /proc. Returns 0 at the limit of
 * open files, where neither can be read.
 */
export function privateMemoryBytes(): number {
  return privateMemoryBytesOf("self") ?? orElse(() => process.memoryUsage.rss(), 0);
}

/** The anonymous memory of a process; undefined where /proc does not tell. */
export function privateMemoryBytesOf(pid: number | "self"): number | undefined {
  const [, kibibytes] = /^RssAnon:\s+(\d+) kB$/m.exec(textIfReadable(`/proc/${pid}/status`) ?? "") ?? [];
  return kibibytes === undefined ? undefined : Number(kibibytes) * KIB;
}
