/** The dropped places at the beginning are given back when there are so many, and as many behind them. */
const DROPPED_MIN = 1_024;

/** Grows at its end and shrinks at its beginning; any place can be read. */
export class FifoQueue<T> {
  #values: (T | undefined)[] = [];
  #start = 0;

  get length(): number {
    return this.#values.length - this.#start;
  }

  /** Of a place that is there. */
  at(index: number): T {
    return this.#values[this.#start + index]!;
  }

  push(value: T): void {
    this.#values.push(value);
  }

  /** Drops the first value and gives it. The queue is not empty. */
  shift(): T {
    const value = this.#values[this.#start]!;
    this.#values[this.#start++] = undefined;
    if (this.#start >= DROPPED_MIN && this.#start >= this.length) {
      this.#values = this.#values.slice(this.#start);
      this.#start = 0;
    }
    return value;
  }

  /** A copy of the values from a place on. */
  slice(index = 0): T[] {
    return this.#values.slice(this.#start + index) as T[];
  }
}
