/** The array is compacted once this many slots at its start are unused, and they are at least half of it. */
const DROPPED_MIN = 1_024;

/** A first-in, first-out queue with random read access. */
export class FifoQueue<T> {
  #values: (T | undefined)[] = [];
  #start = 0;

  get length(): number {
    return this.#values.length - this.#start;
  }

  /** Returns the value at `index`, which must be in range. */
  at(index: number): T {
    return this.#values[this.#start + index]!;
  }

  push(value: T): void {
    this.#values.push(value);
  }

  /** Removes and returns the first value. The queue must not be empty. */
  shift(): T {
    const value = this.#values[this.#start]!;
    this.#values[this.#start++] = undefined;
    if (this.#start >= DROPPED_MIN && this.#start >= this.length) {
      this.#values = this.#values.slice(this.#start);
      this.#start = 0;
    }
    return value;
  }

  /** Returns a copy of the values from `index` on. */
  slice(index = 0): T[] {
    return this.#values.slice(this.#start + index) as T[];
  }
}
