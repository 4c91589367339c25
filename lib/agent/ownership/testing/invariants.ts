import type { SimulatedWorker } from "./simulated_worker.ts";

/** Judges the answers that callers get. It reads no state of the cores, so it holds for any rules of ownership. */
export class Invariants {
  /** The first invariant that was broken. */
  violation: string | undefined;
  /** The rows of all answered writes. */
  written: ReadonlySet<string> = new Set();
  answers = 0;
  #last: SimulatedWorker | undefined;

  check(holds: boolean, violation: string): void {
    if (!holds) this.violation ??= violation;
  }

  /** A worker answers with these rows. */
  onRead(worker: SimulatedWorker, rows: ReadonlySet<string>): void {
    const [last, { node, fence }] = [this.#last, worker];
    if (last !== undefined && last.node !== node) {
      this.check(!last.process.isAlive, `two owners answer: ${last.node.name} and ${node.name}`);
      this.check(fence > last.fence, `the fence does not grow: ${node.name} has ${fence} after ${last.fence}`);
    }
    this.check(this.written.isSubsetOf(rows), `an answered write is lost: ${node.name} answers without it`);
    this.#last = worker;
    this.answers++;
  }

  /** A worker answers that these rows are stored. */
  onWrite(worker: SimulatedWorker, rows: ReadonlySet<string>): void {
    this.onRead(worker, rows);
    this.written = rows;
    // Do not wait for the power cut that would show the loss: any follower in the store's list may take over.
    const { nodes, store: { stored: { record } } } = worker.node.world;
    const lacking = nodes.filter(({ platter }) => !rows.isSubsetOf(platter.synced));
    this.check(lacking.length < nodes.length, "an answered write can be lost: it is on no disk");
    for (const { name, platter } of lacking) {
      const mayTakeOver = record?.inSync.some(({ id }) => id === platter.state?.id && id !== record.owner);
      this.check(!mayTakeOver, `an answered write can be lost: ${name} may take over without it`);
    }
  }
}
