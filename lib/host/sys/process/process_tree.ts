import { readlinkSync } from "node:fs";
import { errorCode, KIB, MINUTE, orElse, setBounded, succeeds } from "../../../base/mod.ts";
import { systemCall } from "../ffi/system_call.ts";
import { namesIfReadable, textIfReadable } from "../files/read_if_readable.ts";
import { privateMemoryBytes } from "../memory/private_memory_usage.ts";
import { PID_BITS, RLIMIT_RTTIME, type Start } from "./child_rlimit_mark.ts";
import { CURRENT_LINEAGE, type Lineage, SharedLineage } from "./process_lineage.ts";
import { allPids } from "./process_list.ts";
import { type ProcessEntry, processEntry } from "./process_table_entry.ts";

const MARK_BASE = 1n << 61n;
const MARK_SPAN = 1n << 60n;

/** The memory and CPU use of a set of processes. */
export interface TreeUsage {
  readonly memoryBytes: number;
  /** The CPU time since the processes started. It decreases when a process ends whose parent is outside the tree. */
  readonly cpuMs: number;
}

const NO_USAGE: TreeUsage = { memoryBytes: 0, cpuMs: 0 };

const MEASURED_TREES_MAX = 256;
/** A tree that was not measured for this long is built anew, because the pids that it knows may have been reused. */
const UNUSED_MS_MAX = 1 * MINUTE;
/** The trees that `descendantUsage` has seen, by their roots. A tree remembers the orphans that have lost its mark. */
const measuredTrees = new Map<string, { tree: ProcessTree; usedAtMs: number }>();
const measuredLineage = new SharedLineage();

let own: ProcessTree | undefined;
const ownTreeCpu = { lastMs: 0, totalMs: 0 };

/**
 * All descendants that a root process has started since `markOwnTree`. They inherit the root's mark, so they are found
 * even after `setsid`, as orphans, and after the root has ended. The tree is empty outside Linux.
 */
export class ProcessTree {
  /** Caches by pid whether a process is in the tree, so that a poll costs only one listing. */
  readonly #judged = new Map<number, boolean>();
  /** The children that the root already had when `followParents` was called. They are not in the tree. */
  #earlierChildren: ReadonlySet<number> | undefined;

  /** `rootPid` is the root's pid in this pid namespace. */
  constructor(
    private readonly root: Start,
    private readonly rootPid: number = root.pid,
    private readonly lineage: Lineage = CURRENT_LINEAGE,
  ) {}

  /** Returns the tree of all descendants of a running process. Orphans are in it only if that process has set its mark. */
  static below(pid: number, lineage?: Lineage): ProcessTree {
    const innerPid = pid === process.pid ? ownInnerPid() : pid;
    const tree = new ProcessTree({ pid, startTicks: processEntry(innerPid)?.startTicks ?? 0 }, innerPid, lineage);
    tree.#earlierChildren = new Set();
    return tree;
  }

  /**
   * Falls back to parent links if the root cannot set its mark: the tree is then its later children and their
   * descendants. Orphans are missed.
   */
  followParents(): void {
    this.#earlierChildren = new Set(allPids().filter((pid) => processEntry(pid)?.parent === this.rootPid));
  }

  /** The tree's mark: the soft real-time CPU limit that its processes inherit. */
  get mark(): bigint {
    return MARK_BASE + (BigInt(this.root.startTicks) << PID_BITS | BigInt(this.root.pid));
  }

  /** The root's pid, and those of the processes that may still be of the tree. */
  pids(): number[] {
    const members = [...this.#judged].flatMap(([pid, isMember]) => isMember ? [pid] : []);
    const pids = this.lineage.candidates(this.mark, [this.rootPid, ...members]);
    for (const pid of this.#judged.keys()) if (!pids.has(pid)) this.#judged.delete(pid);
    return [this.rootPid, ...pids.values().filter((pid) => this.#isDescendant(pid))];
  }

  /**
   * Returns the descendants that are still running. This includes an apparent zombie with further threads, because a
   * process looks like a zombie as soon as its first thread has ended.
   */
  descendants(): ProcessEntry[] {
    return this.pids().slice(1).flatMap((pid) => processEntry(pid) ?? [])
      .filter(({ pid, isZombie }) => !isZombie || namesIfReadable(`/proc/${pid}/task`).length > 1);
  }

  /** Whether the open files of any descendant cannot be listed, for example because it has switched users. */
  hasHiddenFiles(): boolean {
    return this.descendants().some(({ pid }) => {
      const [fd] = namesIfReadable(`/proc/${pid}/fd`);
      return !succeeds(() => readlinkSync(`/proc/${pid}/fd/${fd}`));
    });
  }

  /**
   * Returns the descendants' memory and CPU use. They usually map the same shared memory, so only the largest amount of
   * that is counted.
   */
  usage(): TreeUsage {
    let privateKib = 0;
    let sharedKib = 0;
    let cpuMs = processEntry(this.rootPid)?.childrenCpuMs ?? 0;
    for (const entry of this.descendants()) {
      const status = textIfReadable(`/proc/${entry.pid}/status`) ?? "";
      privateKib += Number(/^RssAnon:\s+(\d+)/m.exec(status)?.[1] ?? 0);
      sharedKib = Math.max(sharedKib, Number(/^RssShmem:\s+(\d+)/m.exec(status)?.[1] ?? 0));
      cpuMs += entry.cpuMs + entry.childrenCpuMs;
    }
    return { memoryBytes: (privateKib + sharedKib) * KIB, cpuMs };
  }

  /** Sends SIGKILL to the descendants. True if none was left, apart from those that this user may not signal. */
  kill(): boolean {
    this.#judged.clear();
    return this.descendants().filter(({ pid }) => !isRefused(pid)).length === 0;
  }

  #isDescendant(pid: number): boolean {
    if (pid === this.rootPid || pid <= 1) return false;
    let isMember = this.#judged.get(pid);
    if (isMember === undefined) {
      this.#judged.set(pid, false);
      isMember = this.lineage.markOf(pid) === this.mark || this.#hasParentInTree(pid);
      this.#judged.set(pid, isMember);
    }
    return isMember;
  }

  /**
   * Whether a process's parent is in the tree. This also finds a descendant that has lost the tree's mark by changing
   * the resource limit that stores it.
   */
  #hasParentInTree(pid: number): boolean {
    const parent = this.lineage.parentOf(pid) ?? 0;
    return parent === this.rootPid ? this.#earlierChildren?.has(pid) === false : this.#isDescendant(parent);
  }
}

/**
 * Marks this process's future descendants through an inherited resource limit, and returns their tree. If the hard
 * limit is too low for that, as in some desktop sessions, the tree falls back to `followParents`.
 */
export function markOwnTree(): ProcessTree {
  const innerPid = ownInnerPid();
  const tree = new ProcessTree({ pid: process.pid, startTicks: processEntry(innerPid)?.startTicks ?? 0 }, innerPid);
  const limits = new BigUint64Array(2);
  if (process.platform !== "linux") return own = tree;
  const isMarked = succeeds(() => {
    systemCall("reading a limit", "prlimit64", 0, RLIMIT_RTTIME, 0, limits);
    limits[0] = tree.mark;
    systemCall("marking this process", "prlimit64", 0, RLIMIT_RTTIME, limits);
  });
  if (!isMarked) tree.followParents();
  return own = tree;
}

/** The root of the tree that a process is in, or is the root of. The root may have ended. */
export function treeRootOf(pid: number): Start | undefined {
  const start = (CURRENT_LINEAGE.markOf(pid) ?? 0n) - MARK_BASE;
  if (start < 0n || start >= MARK_SPAN) return undefined;
  return { pid: Number(BigInt.asUintN(Number(PID_BITS), start)), startTicks: Number(start >> PID_BITS) };
}

/**
 * Returns this process's memory and CPU use, including its descendants if it is the root of a tree. The CPU time never
 * decreases.
 */
export function ownUsage(): TreeUsage {
  const { user, system } = process.cpuUsage();
  const { memoryBytes, cpuMs } = own?.usage() ?? NO_USAGE;
  ownTreeCpu.totalMs += Math.max(0, cpuMs - ownTreeCpu.lastMs);
  ownTreeCpu.lastMs = cpuMs;
  return { memoryBytes: privateMemoryBytes() + memoryBytes, cpuMs: (user + system) / 1000 + ownTreeCpu.totalMs };
}

/** Returns the memory and CPU use of a process's descendants; zero unless it is the root of a tree. */
export function descendantUsage(pid: number): TreeUsage {
  const root = treeRootOf(pid);
  if (root?.pid !== pid) return NO_USAGE;
  const key = `${pid} ${root.startTicks}`;
  const known = measuredTrees.get(key);
  const nowMs = performance.now();
  const isRecent = known !== undefined && nowMs - known.usedAtMs < UNUSED_MS_MAX;
  const tree = isRecent ? known.tree : new ProcessTree(root, root.pid, measuredLineage);
  setBounded(measuredTrees, key, { tree, usedAtMs: nowMs }, MEASURED_TREES_MAX);
  return tree.usage();
}

/** Reads the pid from /proc, because in a pid namespace Cell overrides `process.pid` with the pid outside of it. */
function ownInnerPid(): number {
  return orElse(() => Number(readlinkSync("/proc/self")), process.pid);
}

/** Sends SIGKILL, and says whether the kernel forbids it. */
function isRefused(pid: number): boolean {
  try {
    process.kill(pid, "SIGKILL");
    return false;
  } catch (error) {
    return errorCode(error) === "EPERM";
  }
}
