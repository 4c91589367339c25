import type { MemberId } from "../membership/mod.ts";
import { READS_WAITING_MAX } from "./raft_limits.ts";

/** A read that the leader has to confirm: a local read, or a follower's batch of reads. */
export interface PendingRead {
  /** The follower that asked; undefined for this member. */
  readonly from: MemberId | undefined;
  readonly id: number;
}

/**
 * Reads that must not miss a write which was acknowledged before they began (ReadIndex, section 6.4 of the thesis). A
 * read takes the commit index and waits until a round of heartbeats, begun after it, proves that this leader was still
 * the leader. One round serves all reads that wait when it begins, and the next begins when it is answered: many
 * readers cost no more messages than one.
 */
export class ReadIndexQueue {
  #waiting: PendingRead[] = [];
  #asked: { readonly round: number; readonly index: number; readonly reads: readonly PendingRead[] } | undefined;

  /** Whether waiting reads need the leader to start a new round of heartbeats. */
  get needsRound(): boolean {
    return this.#waiting.length > 0 && this.#asked === undefined;
  }

  /** Queues a read. Returns false if too many reads are waiting. */
  add(read: PendingRead): boolean {
    if (this.#waiting.length === READS_WAITING_MAX) return false;
    this.#waiting.push(read);
    return true;
  }

  /** Attaches the waiting reads to a new heartbeat round. `index` is the current commit index. */
  onRound(round: number, index: number): void {
    if (!this.needsRound) return;
    this.#asked = { round, index, reads: this.#waiting };
    this.#waiting = [];
  }

  /**
   * Removes and returns the reads whose heartbeat round a quorum has answered, with the commit index that they must
   * wait for.
   */
  takeConfirmed(
    confirmedRound: number,
  ): { readonly index: number; readonly reads: readonly PendingRead[] } | undefined {
    if (this.#asked === undefined || this.#asked.round > confirmedRound) return undefined;
    const asked = this.#asked;
    this.#asked = undefined;
    return asked;
  }

  /** Returns the ids of this member's own unconfirmed reads, when it stops leading. */
  abandon(): number[] {
    const reads = [...this.#asked?.reads ?? [], ...this.#waiting];
    return reads.filter(({ from }) => from === undefined).map(({ id }) => id);
  }
}
