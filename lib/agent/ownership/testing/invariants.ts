import { isSafeFromTearing } from "../../../data/replication/testing/simulated_sync_permit.ts";
import { ENDLESS_MS } from "../../../host/home/mod.ts";
import type { SimulatedWorker } from "./simulated_worker.ts";
import type { World } from "./world.ts";

/** The answers that were given from one history of the data. */
interface History {
  /** The rows of all answered writes. */
  written: ReadonlySet<string>;
  last?: SimulatedWorker;
}

/**
 * Judges the answers that callers get. It reads no state of the cores, so it holds for any rules of ownership. Each
 * `cell data takeover` begins a history, which is judged by itself.
 */
export class Invariants {
  /** The first invariant that was broken. */
  violation: string | undefined;
  answers = 0;
  writes = 0;
  hasTakeover = false;
  /** The nodes that were restored from a disk image, and so lack writes although the record lists them. */
  readonly restored = new Set<string>();
  readonly #first: History = { written: new Set() };
  readonly #histories = new Map<number | undefined, History>();

  check(holds: boolean, violation: string): void {
    if (!holds) this.violation ??= violation;
  }

  /** A worker answers with these rows. */
  onRead(worker: SimulatedWorker, rows: ReadonlySet<string>): void {
    const { node, fence } = worker;
    const history = this.#history(node.platter.state?.history);
    const { last, written } = history;
    if (last !== undefined && last.node !== node) {
      this.check(!last.process.isAlive, `two owners answer: ${last.node.name} and ${node.name}`);
      this.check(fence > last.fence, `the fence does not grow: ${node.name} has ${fence} after ${last.fence}`);
    }
    this.check(written.isSubsetOf(rows), `an answered write is lost: ${node.name} answers without it`);
    history.last = worker;
    this.answers++;
  }

  /** A worker answers that these rows are stored. */
  onWrite(worker: SimulatedWorker, rows: ReadonlySet<string>): void {
    const { world, platter: { state } } = worker.node;
    this.onRead(worker, rows);
    const history = this.#history(state?.history);
    if (rows.size > history.written.size) this.writes++;
    history.written = rows;
    const disks = world.nodes.filter(({ platter }) => rows.isSubsetOf(platter.synced)).length;
    this.check(disks > 0 || this.areAllKept(world), "an answered write can be lost: it is on no disk");
    // A takeover waives the minimum, and a worker that drains has the next release's.
    const { minCopies = 0 } = this.hasTakeover || worker.isDraining ? {} : world.settingsOf(worker.release);
    this.check(disks >= minCopies, `an answered write has ${disks} of ${minCopies} copies`);
    this.checkCandidates(world);
  }

  /** Returns the rows of all answered writes of a history. */
  answeredRows(id: number): ReadonlySet<string> {
    return this.#history(id).written;
  }

  /** An owner starts on an old disk image and can ask nobody. The writes so far only have to be kept somewhere. */
  onUnnoticedImage(id: number): void {
    const history = this.#history(id);
    this.#histories.set(-id, { ...history });
    history.written = new Set();
  }

  /** Checks the followers that Cell 0.2.0 would let take over, without waiting for the fault that would make one do so. */
  checkCandidates({ nodes, store: { stored: { record } } }: World): void {
    for (const { name, platter } of nodes) this.check(isSafeFromTearing(platter, record), `${name} can be torn`);
    if (record === undefined || (record.hasUnprotected && record.phase === "owned")) return;
    const { written, last } = this.#history(record.history);
    const isEndless = last?.process.isAlive && last.untilMs === ENDLESS_MS;
    for (const { name, platter: { state, synced } } of nodes) {
      if (state?.history !== record.history || state.id === record.owner) continue;
      if (this.restored.has(name) || !record.inSync.some(({ id }) => id === state.id)) continue;
      this.check(written.isSubsetOf(synced), `an answered write can be lost: ${name} may take over without it`);
      this.check(!isEndless, `two owners can answer: ${name} may take over from a worker without a deadline`);
    }
  }

  /** Whether some node has all answered writes of each history, in its data or set aside. */
  areAllKept({ nodes }: World): boolean {
    return this.#histories.values().every(({ written }) =>
      nodes.some(({ platter }) => written.isSubsetOf(platter.synced) || written.isSubsetOf(platter.setAside))
    );
  }

  #history(id: number | undefined): History {
    const history = this.#histories.get(id) ?? (this.hasTakeover ? { written: new Set<string>() } : this.#first);
    this.#histories.set(id, history);
    return history;
  }
}
