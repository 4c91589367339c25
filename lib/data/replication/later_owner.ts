import type { ReplicaPorts } from "./ports.ts";

/** Remembers that this node, as the owner, has learned of a later epoch. The store may not know that epoch yet. */
export class LaterOwner {
  #supersededEpoch = -1;
  /** The last epoch that a report in gossip has ended. */
  #reportedEpoch = -1;

  constructor(private readonly ports: ReplicaPorts) {}

  /**
   * Whether this copy's epoch is over. A report counts only while it stands, because it may be about other data of the
   * same name, which a node has brought from another cluster.
   */
  get isKnown(): boolean {
    const epoch = this.ports.disk.state?.epoch;
    return epoch === this.#reportedEpoch ? this.ports.hasLaterOwner(epoch) : epoch === this.#supersededEpoch;
  }

  /** Records that the owner of `epoch` was superseded. */
  note(epoch: number): void {
    this.#supersededEpoch = epoch;
  }

  /** Returns whether gossip reports an owner after `epoch`, and records it if so. */
  checkReports(epoch: number): boolean {
    const isReported = this.ports.hasLaterOwner(epoch);
    if (isReported) this.#reportedEpoch = epoch;
    return isReported;
  }
}
