import { MinHeap } from "../mod.ts";

/** Virtual time, with a queue of scheduled actions. */
export class Timeline {
  now = 0;
  #sequence = 0;
  /** By time, then in the order of the calls of `after`. */
  readonly #heap = new MinHeap<{ at: number; sequence: number; action: () => void }>((one, other) =>
    one.at < other.at || (one.at === other.at && one.sequence < other.sequence)
  );

  /** When the next action is due; Infinity when there is none. */
  get nextAt(): number {
    return this.#heap.first?.at ?? Infinity;
  }

  after(delayMs: number, action: () => void): void {
    this.#heap.add({ at: this.now + delayMs, sequence: this.#sequence++, action });
  }

  /** Advances the time to the next action and runs it. */
  step(): void {
    const first = this.#heap.first!;
    this.#heap.removeFirst();
    this.now = Math.max(this.now, first.at);
    first.action();
  }

  /** Runs all actions that are due by `ms`, and advances the time to `ms`. */
  runUntil(ms: number): void {
    while (this.nextAt <= ms) this.step();
    this.now = Math.max(this.now, ms);
  }
}
