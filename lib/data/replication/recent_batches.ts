import type { Position } from "./owner_record.ts";
import { BATCHES_MAX } from "./pipeline.ts";
import { SPANS_MAX } from "./sent_log.ts";

/** Covers the last stored batch, the batches in flight when an image was taken, and those after its restore. */
export const RECENT_BATCHES_MAX: number = 3 * BATCHES_MAX;

/**
 * The last batches that this agent has sent to each follower. An owner that is restored from an image with its memory
 * uses counters for a second time, so only the checksums tell its batches from those that it has lost.
 */
export class RecentBatches {
  #epochs: readonly number[] = [];
  readonly #byNode = new Map<string, readonly Position[]>();

  /** Keeps the batches of earlier epochs, because a restored owner often loses its lease before it reaches a follower. */
  beginEpoch(epoch: number): void {
    this.#epochs = [...this.#epochs, epoch].slice(-SPANS_MAX);
  }

  /** Notes a position that a follower may rightly have from now on. */
  add(node: string, position: Position): void {
    this.#byNode.set(node, [...this.#byNode.get(node) ?? [], position].slice(-RECENT_BATCHES_MAX));
  }

  /**
   * Whether a follower has a batch of this agent's epochs that this agent has not sent. False if the position is no later
   * than all that were noted for this follower, as after an image of the follower's own disk.
   */
  isUnsent(node: string, { epoch, counter, checksum }: Position): boolean {
    if (!this.#epochs.includes(epoch)) return false;
    if (this.#byNode.get(node)?.every((sent) => (epoch - sent.epoch || counter - sent.counter) <= 0)) return false;
    // Search the batches of all nodes, because a machine that rejoins the cluster has a new id.
    return ![...this.#byNode.values()].flat().some((sent) => sent.counter === counter && sent.checksum === checksum);
  }
}
