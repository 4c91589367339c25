import { MINUTE } from "../../../base/mod.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { allPids } from "./process_list.ts";
import { processEntry } from "./process_table_entry.ts";

/**
 * Matches the soft real-time CPU limit in /proc/PID/limits, which stores the number that identifies a process's
 * `ProcessTree`. The hard limit stores the mark of `markStart`, and is always higher.
 */
const LIMIT_LINE = /^Max realtime timeout +(\d+) /m;
/** Without a listing for this long, the known pids may belong to other processes. */
const UNLISTED_MS_MAX = MINUTE;

/** Tells a `ProcessTree` where the machine's processes come from. Its answers are undefined for a process that has ended. */
export interface Lineage {
  pids(): Set<number>;
  markOf(pid: number): bigint | undefined;
  parentOf(pid: number): number | undefined;
}

/** Reads /proc for each question. */
export const CURRENT_LINEAGE: Lineage = {
  pids: () => new Set(allPids()),
  markOf(pid) {
    const digits = LIMIT_LINE.exec(textIfReadable(`/proc/${pid}/limits`) ?? "")?.[1];
    return digits === undefined ? undefined : BigInt(digits);
  },
  parentOf: (pid) => processEntry(pid)?.parent,
};

/**
 * Reads each process once for many trees. Otherwise a machine with n services would read n times n processes. A pid may
 * have been reused since the last listing, so a tree that sends signals must not use it.
 */
export class SharedLineage implements Lineage {
  readonly #known = new Map<number, { readonly mark: bigint | undefined; readonly parent: number }>();
  #checkedAtMs = -Infinity;

  constructor(private readonly source: Lineage = CURRENT_LINEAGE) {}

  pids(): Set<number> {
    this.#dropIfOld();
    const pids = this.source.pids();
    for (const pid of this.#known.keys()) if (!pids.has(pid)) this.#known.delete(pid);
    this.#checkedAtMs = performance.now();
    return pids;
  }

  markOf(pid: number): bigint | undefined {
    return this.#read(pid)?.mark;
  }

  parentOf(pid: number): number | undefined {
    return this.#read(pid)?.parent;
  }

  #read(pid: number): { readonly mark: bigint | undefined; readonly parent: number } | undefined {
    this.#dropIfOld();
    const parent = this.#known.has(pid) ? undefined : this.source.parentOf(pid);
    if (parent !== undefined) this.#known.set(pid, { mark: this.source.markOf(pid), parent });
    return this.#known.get(pid);
  }

  #dropIfOld(): void {
    const nowMs = performance.now();
    if (nowMs - this.#checkedAtMs <= UNLISTED_MS_MAX) return;
    this.#known.clear();
    this.#checkedAtMs = nowMs;
  }
}
