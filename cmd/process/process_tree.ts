import { allPids, type ProcessEntry, processEntry } from "../../lib/host/sys/mod.ts";
import { succeeds } from "../../lib/base/mod.ts";

/**
 * A process and its descendants. The tree is scanned at each signal, because the children of an exited shell are
 * reparented and could not be traced later. Outside Linux, only the process itself is tracked.
 */
export class ProcessTree {
  /** The descendants that were alive at the last scan. */
  #members: readonly ProcessEntry[] = [];

  private constructor(private readonly root: number, readonly isRootRunning: () => boolean) {}

  /** Returns the tree of a child of this process. */
  static ofChild(child: Bun.Subprocess): ProcessTree {
    return new ProcessTree(child.pid, () => child.exitCode === null && child.signalCode === null);
  }

  /** Returns the tree of a process that another one has started. Its start time tells it from a later user of its pid. */
  static ofOtherProcess(pid: number): ProcessTree {
    const startTicks = processEntry(pid)?.startTicks;
    return new ProcessTree(pid, () => {
      const entry = processEntry(pid);
      return entry?.startTicks === startTicks && !entry?.isZombie && succeeds(() => process.kill(pid, 0));
    });
  }

  /** Sends a signal to the process and all its descendants. Returns how many got it. */
  signal(signal: NodeJS.Signals): number {
    this.scan();
    const pids = [...this.isRootRunning() ? [this.root] : [], ...this.#members.map(({ pid }) => pid)];
    // The call fails if the process has exited, or belongs to another user.
    return pids.filter((pid) => succeeds(() => process.kill(pid, signal))).length;
  }

  /** Scans for descendants. Returns how many are alive, including those from earlier scans. */
  scan(): number {
    const alive = allPids().flatMap((pid) => processEntry(pid) ?? []).filter(({ isZombie }) => !isZombie);
    const known = new Set(this.#members.map(({ pid, startTicks }) => `${pid} ${startTicks}`));
    const family = alive.filter(({ pid, startTicks }) => known.has(`${pid} ${startTicks}`));
    const pids = new Set(family.map(({ pid }) => pid));
    const parents = this.isRootRunning() ? [this.root, ...pids] : [...pids];
    for (const parent of parents) {
      for (const each of alive) {
        if (each.parent !== parent || pids.has(each.pid)) continue;
        family.push(each);
        pids.add(each.pid);
        parents.push(each.pid);
      }
    }
    this.#members = family;
    return family.length;
  }
}
