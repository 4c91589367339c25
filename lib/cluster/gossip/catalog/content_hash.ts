import { mixBits } from "../../../base/mod.ts";

/** A 64-bit hash as two 32-bit halves, because a JavaScript number holds only 53 bits. */
export interface Hash64 {
  readonly high: number;
  readonly low: number;
}

/**
 * The hash's multipliers, odd and with dissimilar bits: the golden ratio and the square root of 3, as fractions of
 * 2^32.
 */
const HIGH_FACTOR = 0x9e3779b1;
const LOW_FACTOR = 0xbb67ae85;

/**
 * Returns a non-cryptographic hash of two 32-bit lanes, each finalized as in MurmurHash3 (Appleby, fmix32). It only has
 * to detect differences between honest nodes: a node that makes its own records collide harms only the sync of its own
 * records.
 */
export function hash64(bytes: Uint8Array, start = 0, end = bytes.length): Hash64 {
  let high = end - start;
  let low = ~high;
  for (let index = start; index < end; index++) {
    const byte = bytes[index]!;
    high = Math.imul(high ^ byte, HIGH_FACTOR);
    high ^= high >>> 15;
    low = Math.imul(low ^ byte, LOW_FACTOR);
    low ^= low >>> 13;
  }
  return { high: mixBits(high ^ (low >>> 7)), low: mixBits(low ^ (high >>> 9)) };
}
