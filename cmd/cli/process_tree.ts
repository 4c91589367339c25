import { allPids, type ProcessEntry, processEntry } from "../../lib/host/sys/mod.ts";

/**
 * A command with what it has started. It is looked for at each signal: a shell that ends leaves its commands to another parent,
 * and afterwards nobody could tell whose they were. Outside of Linux only the command itself is known.
 */
export class ProcessTree {
  /** The descendants that were found and live. */
  #members: readonly ProcessEntry[] = [];

  constructor(private readonly command: Bun.Subprocess) {}

  /** Signals all of them. */
  signal(signal: NodeJS.Signals): void {
    this.scan();
    this.command.kill(signal);
    for (const { pid } of this.#members) {
      try {
        process.kill(pid, signal);
      } catch {
        // It has ended, or is another user's.
      }
    }
  }

  /** Finds the descendants that there are now. Gives how many of them live, those from before included. */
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
