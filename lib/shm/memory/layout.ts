import { assert, KIB, MIB } from "../../base/mod.ts";

/**
 * The size of the page at the start of a shared memory segment that holds the rings' positions and flags. The rings'
 * data follows it.
 */
export const CONTROL_BYTES = 4 * KIB;
/** The initial size of a ring: enough for hundreds of small calls, and small enough for hundreds of connections. */
export const RING_BYTES_INITIAL = 32 * KIB;
/** The maximum size to which a ring grows. */
export const RING_BYTES_MAX = 1 * MIB;
/** Every record begins at a multiple of this, so its first word never straddles two cache lines. */
export const RECORD_ALIGNMENT = 8;
/** The size of a record's header, which holds its length or a `Marker`. */
export const RECORD_HEADER_BYTES = 4;

/**
 * Special values of a record's header. Both skip the rest of the current lap around the ring. `grow` also doubles the
 * ring's size.
 */
export const Marker = { wrap: -1, grow: -2 } as const;

/**
 * The indexes of a ring's 32-bit control words. Each position and each wake-up flag has its own pair of cache lines
 * (processors fetch them in pairs), to avoid false sharing.
 */
export const Word = {
  /** Bytes ever produced, modulo 2^32. Written by the producer. */
  tail: 0,
  /** Says which record `copy` holds, or 0. Set by the producer, cleared by both. See `../ring/small_record_inline_copy.ts`. */
  stamp: 1,
  /** From here up to `head`: a copy of the last record, if that was small and published alone. Written by the producer. */
  copy: 2,
  /** Bytes ever consumed, modulo 2^32. Written by the consumer. */
  head: 32,
  /** 1 while the consumer sleeps and wants the doorbell when there is a record. Set by the consumer, cleared by both. */
  consumerSleeps: 64,
  /** 1 while the producer waits for space and wants the doorbell. Set by the producer, cleared by both. */
  producerWaits: 96,
} as const;

/** The number of control words of one ring. */
export const RING_WORDS = 128;

/** Returns the size of a segment with two rings of at most `ringBytesMax` each. */
export function segmentBytes(ringBytesMax: number): number {
  return CONTROL_BYTES + 2 * ringBytesMax;
}

assert(
  2 * RING_WORDS * Int32Array.BYTES_PER_ELEMENT <= CONTROL_BYTES,
  "the control words of both rings fit their page",
);
assert(Number.isInteger(Math.log2(RING_BYTES_INITIAL)), "rings have a power of two of bytes");
assert(Number.isInteger(Math.log2(RING_BYTES_MAX)), "rings have a power of two of bytes");
