import type { Position } from "./owner_record.ts";
import { BATCHES_MAX } from "./pipeline.ts";

/** Enough for the batches in flight at the time of an image and after its restore, and the stored one before them. */
export const RECENT_BATCHES_MAX: number = 2 * BATCHES_MAX + 1;

/**
 * The last batches that an owner has sent to each follower in its epoch. An owner that is restored from an image with
 * its memory uses counters for a second time, so only the checksums tell its batches from those that it has lost.
 */
export class RecentBatches {
  readonly #byNode = new Map<string, readonly Position[]>();

  constructor(private readonly epoch: number) {}

  /** Call it before the batch's last piece is sent. */
  add(node: string, counter: number, checksum: string): void {
    const batches = [...this.#byNode.get(node) ?? [], { epoch: this.epoch, counter, checksum }];
    this.#byNode.set(node, batches.slice(-RECENT_BATCHES_MAX));
  }

  /** Whether a follower has a batch of this epoch that this owner has not sent. False for one that is too old to tell. */
  isUnsent(node: string, { epoch, counter, checksum }: Position): boolean {
    const oldest = this.#byNode.get(node)?.[0];
    if (epoch !== this.epoch || (oldest !== undefined && counter <= oldest.counter)) return false;
    // Search the batches of all nodes, because a machine that rejoins the cluster has a new id.
    return ![...this.#byNode.values()].flat().some((sent) => sent.counter === counter && sent.checksum === checksum);
  }
}
