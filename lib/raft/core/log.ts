import { assert } from "../../base/mod.ts";
import { type Entry, type Position, sizeOf } from "./log_entry.ts";

/**
 * The part of the log that is held in memory: everything after `base`. Earlier entries are in the state machine,
 * and are sent as a snapshot if somebody needs them.
 */
export class Log {
  #base: Position;
  readonly #entries: Entry[] = [];
  #bytes = 0;

  constructor(base: Position, entries: readonly Entry[] = []) {
    this.#base = base;
    for (const entry of entries) this.append(entry);
  }

  /** The position just before the first entry in memory; index 0 and term 0 if the log was never compacted. */
  get base(): Position {
    return this.#base;
  }

  get lastIndex(): number {
    return this.#base.index + this.#entries.length;
  }

  get last(): Position {
    return this.#entries.at(-1) ?? this.#base;
  }

  /** The size of the entries that are held. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The term at an index; undefined before `base` and after the end. */
  termAt(index: number): number | undefined {
    return index === this.#base.index ? this.#base.term : this.#entries[index - this.#base.index - 1]?.term;
  }

  /** Entries from `first` to `last`, as many as fit into `bytesMax`, but one at least. */
  slice(first: number, last: number, bytesMax: number): Entry[] {
    const start = first - this.#base.index - 1;
    assert(start >= 0, `entry ${first} is not held; the log begins after ${this.#base.index}`);
    const endMax = Math.min(last - this.#base.index, this.#entries.length);
    let end = start;
    for (let bytes = 0; end < endMax; end++) {
      bytes += sizeOf(this.#entries[end]!);
      if (bytes > bytesMax && end > start) break;
    }
    return this.#entries.slice(start, end);
  }

  /** Returns the total size of the entries after `index`. */
  bytesAfter(index: number): number {
    return this.slice(index + 1, this.lastIndex, Infinity).reduce((sum, entry) => sum + sizeOf(entry), 0);
  }

  /**
   * Reports whether a log that ends at `other` is at least as up-to-date as this log (section 3.6.1 of the Raft
   * thesis).
   */
  isCoveredBy(other: Position): boolean {
    const { last } = this;
    return other.term > last.term || (other.term === last.term && other.index >= last.index);
  }

  /**
   * The highest index up to `from` whose term is at most `term`; just before `base` if there is none. Terms never fall
   * along a log, so this skips a whole term of entries that two logs cannot have in common.
   */
  lastIndexUpTo(from: number, term: number): number {
    let low = this.#base.index - 1;
    let high = Math.min(from, this.lastIndex);
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (this.termAt(middle)! <= term) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /**
   * Returns the array index of the first of `entries` that is missing here or has a different term; -1 if there is
   * none.
   */
  firstDifference(entries: readonly Entry[]): number {
    return entries.findIndex(({ index, term }) => index > this.#base.index && this.termAt(index) !== term);
  }

  append(entry: Entry): void {
    const { last, lastIndex } = this;
    assert(entry.index === lastIndex + 1, `entry ${entry.index} does not follow entry ${lastIndex}`);
    assert(entry.term >= last.term, `entry ${entry.index} has term ${entry.term}, after ${last.term}`);
    this.#entries.push(entry);
    this.#bytes += sizeOf(entry);
  }

  /** Forgets the entries from `index` on. */
  truncate(index: number): void {
    this.#forget(index - this.#base.index - 1, this.#entries.length);
  }

  /** Forgets the entries up to `index`, which becomes the base. */
  compact(index: number): void {
    const term = this.termAt(index);
    assert(
      term !== undefined,
      `entry ${index} is not held; the log goes from ${this.#base.index} to ${this.lastIndex}`,
    );
    this.#forget(0, index - this.#base.index);
    this.#base = { index, term };
  }

  /** Forgets everything: the log goes on after `base`. */
  reset(base: Position): void {
    this.#forget(0, this.#entries.length);
    this.#base = base;
  }

  /** Returns the index to compact to so that about `bytesKept` of entries remain, but at most `max`. */
  indexToKeep(bytesKept: number, max: number): number {
    let bytes = this.#bytes;
    let index = this.#base.index;
    while (index < max && bytes > bytesKept) bytes -= sizeOf(this.#entries[index++ - this.#base.index]!);
    return index;
  }

  #forget(start: number, end: number): void {
    for (const entry of this.#entries.splice(start, end - start)) this.#bytes -= sizeOf(entry);
  }
}
