import { CellError } from "../../base/mod.ts";
import { RECORD_ALIGNMENT, RECORD_HEADER_BYTES, RING_BYTES_INITIAL } from "./layout.ts";

/** The memory of one ring, which carries one direction of a connection. */
export interface RingMemory {
  /** This ring's control words, indexed by `Word`. */
  readonly words: Int32Array<ArrayBuffer>;
  /** The whole segment, which contains both rings. */
  readonly buffer: ArrayBuffer;
  /** The offset of this ring's data in `buffer`. */
  readonly dataOffset: number;
  /** The maximum size of the ring: a power of two. */
  readonly bytesMax: number;
}

/** The receiver of a ring's records. */
export interface RecordSink {
  /** A record's bytes, in the ring or in a copy: they may be overwritten as soon as this returns. */
  onRecord(bytes: Uint8Array<ArrayBuffer>, start: number, end: number): void;
}

/** How much of a ring a record of `length` bytes takes, with its header and padding. */
export function recordBytes(length: number): number {
  return (length + RECORD_HEADER_BYTES + RECORD_ALIGNMENT - 1) & -RECORD_ALIGNMENT;
}

/** How many bytes a new ring has. */
export function initialCapacity({ bytesMax }: RingMemory): number {
  return Math.min(RING_BYTES_INITIAL, bytesMax);
}

/** Reads this side's initial position from a control word. Throws INVALID_ARGUMENT if it is misaligned. */
export function ownPosition({ words }: RingMemory, word: number, name: string): number {
  const position = Atomics.load(words, word);
  if ((position & (RECORD_ALIGNMENT - 1)) === 0) return position;
  throw new CellError(
    "INVALID_ARGUMENT",
    `opening a ring: expected its word "${name}" to be a multiple of ${RECORD_ALIGNMENT}, found ${position}`,
  );
}

/** Returns the error for an impossible position that the peer has written. */
export function impossibleDistance(name: string, distance: number, bytesMax: number): CellError {
  return new CellError(
    "INVALID_ARGUMENT",
    `reading a ring's word "${name}": expected at most ${bytesMax} unread bytes, a multiple of ${RECORD_ALIGNMENT}, ` +
      `found ${distance >>> 0}`,
  );
}
