import type { Entry } from "./log_entry.ts";
import { APPLY_BYTES_MAX } from "./raft_limits.ts";
import type { Log } from "./log.ts";

/** Tracks which committed entries the state machine has received and applied, and the reads that wait for them. */
export class ApplyQueue {
  #givenIndex: number;
  #isBusy = false;
  #reads: { readonly index: number; readonly id: number }[] = [];

  constructor(
    /** The index of the last entry that the state machine has applied. */
    public appliedIndex: number,
  ) {
    this.#givenIndex = appliedIndex;
  }

  /** The next committed entries; none while the state machine has not finished the last ones. */
  take(log: Log, upTo: number): Entry[] {
    if (this.#isBusy || upTo <= this.#givenIndex) return [];
    const entries = log.slice(this.#givenIndex + 1, upTo, APPLY_BYTES_MAX);
    this.#givenIndex = entries.at(-1)!.index;
    this.#isBusy = true;
    return entries;
  }

  onApplied(index: number): void {
    this.appliedIndex = Math.max(this.appliedIndex, index);
    this.#isBusy = false;
  }

  /** Skips the entries up to `index`, because a snapshot will replace them. */
  skipTo(index: number): void {
    this.#givenIndex = Math.max(this.#givenIndex, index);
  }

  /** Records that a snapshot up to `index` has been installed. */
  onInstalled(index: number): void {
    this.appliedIndex = Math.max(this.appliedIndex, index);
  }

  /** The number of reads that wait for the state machine. */
  get readCount(): number {
    return this.#reads.length;
  }

  /** Queues a read that may be answered once the state machine has applied `index`. */
  addRead(index: number, id: number): void {
    this.#reads.push({ index, id });
  }

  /** The reads that may be answered now. */
  takeReads(): number[] {
    if (this.#reads.length === 0) return [];
    const ready = this.#reads.filter(({ index }) => index <= this.appliedIndex).map(({ id }) => id);
    if (ready.length > 0) this.#reads = this.#reads.filter(({ index }) => index > this.appliedIndex);
    return ready;
  }
}
