/**
 * A cache optimization: a small record that is published alone is also copied next to the ring's `tail` word. The
 * consumer then gets both with one cache line transfer, and the ring's data lines stay in the producer's cache. The
 * record is still in the ring, so either side may ignore the copy.
 *
 * The next copy may overwrite this one while it is being read. A stamp word identifies the copied record: the producer
 * atomically exchanges it before it writes, and the consumer exchanges it after it has read. If the consumer gets the
 * expected stamp, its read finished first: its exchange releases its reads, and the producer's exchange acquires them.
 * A plain load in place of either exchange would not order them on ARM.
 */
import { assert } from "../../base/mod.ts";
import { RECORD_ALIGNMENT, recordBytes, RING_BYTES_MAX, Word } from "../memory/mod.ts";

/**
 * The longest record that gets an inline copy. The first 56 bytes share the cache line of `tail`, and the rest are in
 * the adjacent line.
 */
export const COPY_BYTES_MAX = (Word.head - Word.copy) * Int32Array.BYTES_PER_ELEMENT;

/**
 * Masks the record's length in the stamp word that identifies an inline copy. The higher bits hold the low bits of the
 * record's end position.
 */
const LENGTH_MASK = 0xff;
const POSITION_SHIFT = 5;

assert(COPY_BYTES_MAX <= LENGTH_MASK && RECORD_ALIGNMENT << POSITION_SHIFT > LENGTH_MASK, "a stamp's parts lie apart");
assert(COPY_BYTES_MAX % 8 === 0, "a copy is whole pairs of words");
assert(RING_BYTES_MAX < 2 ** (32 - POSITION_SHIFT), "no two unread records have the same stamp");

/** The stamp of a record of `length` bytes that ends at the position `tail`. */
export function stampOf(tail: number, length: number): number {
  return (tail << POSITION_SHIFT) | length;
}

/** Copies the record that ends at the position `tail`, before that is published. Its bytes begin at `ring[first]`. */
export function putCopy(words: Int32Array, tail: number, ring: Int32Array, first: number, length: number): void {
  Atomics.exchange(words, Word.stamp, stampOf(tail, length));
  copyWords(ring, first, words, Word.copy, length);
}

/**
 * Reads the copy into `target` if it is of the only record between `head` and `tail`. Gives the record's length, or 0 when the
 * record has to be read from the ring.
 */
export function takeCopy(words: Int32Array, head: number, tail: number, target: Int32Array): number {
  const unreadBytes = (tail - head) | 0;
  if (unreadBytes > recordBytes(COPY_BYTES_MAX) || words[Word.stamp] === 0) return 0;
  const stamp = Atomics.load(words, Word.stamp);
  const length = stamp ^ stampOf(tail, 0);
  if (length <= 0 || length > COPY_BYTES_MAX || recordBytes(length) !== unreadBytes) return 0;
  copyWords(words, Word.copy, target, 0, length);
  return Atomics.exchange(words, Word.stamp, 0) === stamp ? length : 0;
}

/** Copies `length` bytes, rounded up to pairs of words. A call of `set` would take longer than this loop. */
function copyWords(source: Int32Array, from: number, target: Int32Array, to: number, length: number): void {
  for (const end = from + ((length + 3) >> 2); from < end; from += 2, to += 2) {
    target[to] = source[from]!;
    target[to + 1] = source[from + 1]!;
  }
}
