import { allPids, type ProcessEntry, processEntry } from "../../lib/host/sys/mod.ts";
import { succeeds } from "../../lib/base/mod.ts";

/**
 * A child process and its descendants. The tree is scanned at each signal, because the children of an exited shell are
 * reparented and could not be traced later. Outside Linux, only the child itself is tracked.
 */
export class ProcessTree {
  /** The descendants that were alive at the last scan. */
  #members: readonly ProcessEntry[] = [];

  constructor(private readonly command: Bun.Subprocess) {}

  /** Sends a signal to the command and all its descendants. */
  signal(signal: NodeJS.Signals): void {
    this.scan();
    this.command.kill(signal);
    for (const { pid } of this.#members) {
      // This fails if the process has exited, or belongs to another user.
      succeeds(() => process.kill(pid, signal));
    }
  }

  /** Scans for descendants. Returns how many are alive, including those from earlier scans. */
  scan(): number {
    const alive = allPids().flatMap((pid) => processEntry(pid) ?? []).filter(({ isZombie }) => !isZombie);
    const known = new Set(this.#members.map(({ pid, startTicks }) => `${pid} ${startTicks}`));
    const family = alive.filter(({ pid, startTicks }) => known.has(`${pid} ${startTicks}`));
    const pids = new Set(family.map(({ pid }) => pid));
    const { pid: root, exitCode, signalCode } = this.command;
    const parents = exitCode === null && signalCode === null ? [root, ...pids] : [...pids];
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
