import { BLOCKS_MAX } from "../changes/mod.ts";

/** The positions in the shared words. A bitmap with one bit for each page follows the three numbers. */
const STATE_AT = 0;
const FROM_AT = 1;
const URGENT_AT = 2;
const BITS_AT = 3;
const STATES = ["starting", "reading", "waiting", "stopped"] as const;

/** The state of the thread that reads journals. While it is "waiting", it has recorded all writes that it has seen. */
export type ThreadState = (typeof STATES)[number];

/** The pages of a database that may have been written: those in `indexes`, and all from the index `from` on. */
export interface PageSet {
  readonly indexes: readonly number[];
  readonly from: number;
}

/** A set of pages in shared memory, which one thread fills and another empties. At first it has all pages. */
export class WrittenPages {
  readonly #words: Int32Array;

  constructor(readonly memory: SharedArrayBuffer = new SharedArrayBuffer(4 * BITS_AT + BLOCKS_MAX / 8)) {
    this.#words = new Int32Array(memory);
  }

  get state(): ThreadState {
    return STATES[Atomics.load(this.#words, STATE_AT)]!;
  }

  /** Whether a reader needs the pages in the middle of a commit, because it finds no pause between commits. */
  get isUrgent(): boolean {
    return Atomics.load(this.#words, URGENT_AT) === 1;
  }

  set isUrgent(value: boolean) {
    Atomics.store(this.#words, URGENT_AT, Number(value));
  }

  /** Changes the state, unless it is "stopped". */
  enter(state: ThreadState): void {
    this.#update(STATE_AT, (before) => STATES[before] === "stopped" ? before : STATES.indexOf(state));
  }

  add(index: number): void {
    if (index < BLOCKS_MAX) Atomics.or(this.#words, BITS_AT + (index >> 5), 1 << (index & 31));
  }

  /** Adds this page and all later ones. */
  addFrom(index: number): void {
    this.#update(FROM_AT, (before) => Math.min(before, index));
  }

  /** Removes and returns the pages of a database with `count` pages. */
  take(count: number): PageSet {
    const words = this.#words;
    const indexes = [] as number[];
    const from = Math.min(count, Atomics.exchange(words, FROM_AT, BLOCKS_MAX));
    for (let first = 0, at = BITS_AT; first < count; first += 32, at++) {
      if (words[at] === 0) continue;
      const bits = Atomics.exchange(words, at, 0);
      for (let bit = 0; bit < 32; bit++) if (bits & 1 << bit) indexes.push(first + bit);
    }
    return { indexes, from };
  }

  #update(at: number, next: (before: number) => number): void {
    let before: number;
    do before = Atomics.load(this.#words, at); while (
      Atomics.compareExchange(this.#words, at, before, next(before)) !== before
    );
  }
}
