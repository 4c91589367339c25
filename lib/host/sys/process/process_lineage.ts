import { MINUTE } from "../../../base/mod.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { FULL_LISTING_MS, NewPidRange } from "./new_pid_range.ts";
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
  /** Returns at least the running processes that have `mark`, are among `members`, or descend from one of those. */
  candidates(mark: bigint, members: readonly number[]): Set<number>;
  markOf(pid: number): bigint | undefined;
  parentOf(pid: number): number | undefined;
}

/** The source of a `SharedLineage`. */
export interface ProcessSource extends Omit<Lineage, "candidates"> {
  pids(): readonly number[];
  /** Lists the processes from `firstPid` on. Without it, or if it returns undefined, all are listed. */
  pidsFrom?(firstPid: number): readonly number[] | undefined;
  /** Returns the number of threads and the last pid, with a space between them. Undefined if the kernel does not tell. */
  stamp(): string | undefined;
}

/** The processes in /proc. */
export const PROC: ProcessSource = {
  pids: allPids,
  stamp: () => textIfReadable("/proc/loadavg")?.split("/").at(-1),
  markOf(pid) {
    const digits = LIMIT_LINE.exec(textIfReadable(`/proc/${pid}/limits`) ?? "")?.[1];
    return digits === undefined ? undefined : BigInt(digits);
  },
  parentOf: (pid) => processEntry(pid)?.parent,
};

/** Reads /proc for each question. */
export const CURRENT_LINEAGE: Lineage = {
  candidates: () => new Set(allPids()),
  markOf: PROC.markOf,
  parentOf: PROC.parentOf,
};

interface KnownProcess {
  readonly mark: bigint | undefined;
  readonly parent: number;
}

/**
 * Lists and reads each process once for many trees. Otherwise a machine with n services would visit n times n processes.
 * A pid may have been reused since the last full listing, so a tree that sends signals must not use it.
 */
export class SharedLineage implements Lineage {
  readonly #known = new Map<number, KnownProcess>();
  readonly #byMark = new Map<bigint | undefined, Set<number>>();
  readonly #byParent = new Map<number, Set<number>>();
  readonly #newPids = new NewPidRange();
  #listedAtMs = -Infinity;
  #stamp: string | undefined;

  constructor(private readonly source: ProcessSource = PROC) {}

  candidates(mark: bigint, members: readonly number[]): Set<number> {
    this.#update();
    const found = new Set([...members.filter((pid) => this.#known.has(pid)), ...this.#byMark.get(mark) ?? []]);
    for (const pid of found) for (const child of this.#byParent.get(pid) ?? []) found.add(child);
    return found;
  }

  markOf(pid: number): bigint | undefined {
    return this.#known.get(pid)?.mark;
  }

  parentOf(pid: number): number | undefined {
    return this.#known.get(pid)?.parent;
  }

  #update(): void {
    const stamp = this.source.stamp();
    const nowMs = performance.now();
    if (stamp !== undefined && stamp === this.#stamp && nowMs - this.#listedAtMs < FULL_LISTING_MS) return;
    this.#stamp = stamp;
    const firstPid = this.#newPids.firstPid(Number(stamp?.split(" ")[1]), nowMs);
    const recent = firstPid > 0 && nowMs - this.#listedAtMs < FULL_LISTING_MS
      ? this.source.pidsFrom?.(firstPid)
      : undefined;
    for (const pid of recent ?? this.#listAll(nowMs)) if (!this.#known.has(pid)) this.#add(pid);
  }

  /** Lists all processes, and forgets those that have ended. */
  #listAll(nowMs: number): Set<number> {
    const pids = new Set(this.source.pids());
    // The listing has failed, as when this process has no descriptor left. The next question repeats it.
    if (pids.size === 0) return pids;
    const isOutdated = nowMs - this.#listedAtMs > UNLISTED_MS_MAX;
    for (const [pid, known] of this.#known) if (isOutdated || !pids.has(pid)) this.#forget(pid, known);
    this.#listedAtMs = nowMs;
    return pids;
  }

  #add(pid: number): void {
    const parent = this.source.parentOf(pid);
    if (parent === undefined) return;
    const mark = this.source.markOf(pid);
    this.#known.set(pid, { mark, parent });
    this.#byMark.getOrInsertComputed(mark, () => new Set()).add(pid);
    this.#byParent.getOrInsertComputed(parent, () => new Set()).add(pid);
  }

  #forget(pid: number, { mark, parent }: KnownProcess): void {
    this.#known.delete(pid);
    removeFrom(this.#byMark, mark, pid);
    removeFrom(this.#byParent, parent, pid);
  }
}

function removeFrom<Key>(groups: Map<Key, Set<number>>, key: Key, pid: number): void {
  const group = groups.get(key)!;
  group.delete(pid);
  if (group.size === 0) groups.delete(key);
}
