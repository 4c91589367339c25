import { KIB, sum, tolerating } from "../../../base/mod.ts";
import { allPids, hasMarkOf, markStart, type ProcessEntry, processEntry } from "../../sys/mod.ts";
import { textOf } from "./cgroup_delegation.ts";

/** The maximum number of rounds of stopping processes. Each round stops those forked during the previous one. */
const STOP_ROUNDS_MAX = 50;

/**
 * Tracks an instance's processes on a machine without control groups. A process is a member if its parent is, if its
 * session leader was, or if it has inherited the first process's mark. Each pid is classified once, so a poll is cheap.
 */
export class InstanceProcessTree {
  /** The start time of each member, by pid. */
  readonly #members = new Map<number, number>();
  readonly #nonMembers = new Set<number>();
  readonly #first: ProcessEntry | undefined;

  /** `first` is the process that the agent has started. */
  constructor(first: number) {
    this.#first = processEntry(first);
    if (this.#first === undefined) return;
    this.#members.set(first, this.#first.startTicks);
    // Mark the process so that its daemonized descendants can be found. If marking fails, only those are missed.
    markStart(this.#first);
  }

  /** The number of processes, including zombies, which still use a pid. */
  get size(): number {
    return this.#members.size;
  }

  /** Updates the members. `pids` are all processes on this machine. */
  update(pids: ReadonlySet<number>): void {
    // Classify new pids before removing old ones: a member that has just ended still identifies its session.
    for (const pid of pids) this.#isMember(pid);
    for (const known of [this.#members, this.#nonMembers]) {
      for (const pid of known.keys()) if (!pids.has(pid)) known.delete(pid);
    }
  }

  /**
   * Returns each member's anonymous and shared memory, in RAM or swap. A shared page counts for every member that maps
   * it.
   */
  roughBytes(): number[] {
    return this.#sums("status", /^(?:RssAnon|RssShmem|VmSwap):\s+(\d+) kB$/gm);
  }

  /** Like `roughBytes`, but counts each shared page once. It is slower, because the kernel walks the page tables. */
  exactBytes(): number[] {
    return this.#sums("smaps_rollup", /^(?:Pss_Anon|Pss_Shmem|SwapPss):\s+(\d+) kB$/gm);
  }

  /** The CPU time that the members have used. */
  cpuMs(): number {
    return sum([...this.#members.keys()].map((pid) => processEntry(pid)?.cpuMs ?? 0));
  }

  /** The number of the members' threads. */
  threads(): number {
    const countOf = (pid: number) => Number(/^Threads:\s+(\d+)$/m.exec(textOf(`/proc/${pid}/status`))?.[1] ?? 0);
    return sum([...this.#members.keys()].map(countOf));
  }

  /** Signals all members. */
  signal(signal: NodeJS.Signals): void {
    for (const pid of this.#members.keys()) this.#signal(pid, signal);
  }

  /** Kills all members. It stops them first, so that none can fork a child that would be orphaned unnoticed. */
  kill(): void {
    const stopped = new Set<number>();
    for (let round = 0; round < STOP_ROUNDS_MAX; round++) {
      const running = [...this.#members.keys()].filter((pid) => !stopped.has(pid));
      if (running.length === 0 && round > 0) break;
      for (const pid of running) {
        stopped.add(pid);
        this.#signal(pid, "SIGSTOP");
      }
      this.update(new Set(allPids()));
    }
    this.signal("SIGKILL");
  }

  /**
   * Signals a member. For a group leader it signals the whole process group, which atomically includes new children.
   */
  #signal(pid: number, signal: NodeJS.Signals): void {
    const entry = processEntry(pid);
    if (entry === undefined || entry.startTicks !== this.#members.get(pid)) return;
    tolerating(["ESRCH", "EPERM"], () => process.kill(entry.group === pid ? -pid : pid, signal));
  }

  #isMember(pid: number): boolean {
    if (this.#members.has(pid)) return true;
    if (pid <= 1 || pid === process.pid || this.#nonMembers.has(pid)) return false;
    const entry = processEntry(pid);
    if (entry === undefined) return false;
    this.#nonMembers.add(pid);
    if (!this.#descends(entry)) return false;
    this.#nonMembers.delete(pid);
    this.#members.set(pid, entry.startTicks);
    return true;
  }

  #descends({ pid, parent, session }: ProcessEntry): boolean {
    return this.#isMember(parent) || this.#isMember(session) ||
      this.#first !== undefined && hasMarkOf(this.#first, pid);
  }

  #sums(file: string, figures: RegExp): number[] {
    return [...this.#members.keys()].map((pid) =>
      textOf(`/proc/${pid}/${file}`).matchAll(figures).reduce((sum, [, kib]) => sum + Number(kib) * KIB, 0)
    );
  }
}
