import { KIB, tolerating } from "../../../base/mod.ts";
import { allPids, hasMarkOf, markStart, type ProcessEntry, processEntry } from "../../sys/mod.ts";
import { textOf } from "./cgroup_delegation.ts";

/** Each round stops the processes that were born during the last one. */
const STOP_ROUNDS_MAX = 50;

/**
 * The processes of one instance on a machine without control groups. A process belongs to it if its parent does, or the leader
 * of its session did, or if it carries the inherited mark of the first process. Each pid is judged once, so a poll costs little.
 */
export class InstanceProcessTree {
  /** The start of each member, by its pid. */
  readonly #members = new Map<number, number>();
  readonly #nonMembers = new Set<number>();
  readonly #first: ProcessEntry | undefined;

  /** `first` is the process that the agent has started. */
  constructor(first: number) {
    this.#first = processEntry(first);
    if (this.#first === undefined) return;
    this.#members.set(first, this.#first.startTicks);
    // Without the mark, only daemons are missed.
    markStart(this.#first);
  }

  /** Zombies count: they take a pid. */
  get size(): number {
    return this.#members.size;
  }

  /** Brings the members up to date with `pids`, which are all of this machine. */
  update(pids: ReadonlySet<number>): void {
    // New ones first: a member that has just ended still speaks for its session.
    for (const pid of pids) this.#isMember(pid);
    for (const known of [this.#members, this.#nonMembers]) {
      for (const pid of known.keys()) if (!pids.has(pid)) known.delete(pid);
    }
  }

  /** The memory that the members have for themselves, in RAM or swap. Pages that they share count for each. */
  roughBytes(): number[] {
    return this.#sums("status", /^(?:RssAnon|RssShmem|VmSwap):\s+(\d+) kB$/gm);
  }

  /** The same with each shared page counted once. The kernel walks their page tables for it. */
  exactBytes(): number[] {
    return this.#sums("smaps_rollup", /^(?:Pss_Anon|Pss_Shmem|SwapPss):\s+(\d+) kB$/gm);
  }

  /** Kills all members. They are stopped first, so that none is born unseen and loses its parent meanwhile. */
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
    for (const pid of this.#members.keys()) this.#signal(pid, "SIGKILL");
  }

  /** The leader of a group stands for the whole group: the kernel signals that at once, whatever is being born in it. */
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
