import type { Cursor } from "./cursor.ts";
import { arrayCount, bytesLength, mapCount, textLength } from "./length_headers.ts";

/** The payload size for each lead byte from 0xc0 to 0xdf, or -1 if it is variable. */
const FIXED_BYTES = [
  0,
  -1,
  0,
  0,
  -1,
  -1,
  -1,
  -1,
  -1,
  -1,
  4,
  8,
  1,
  2,
  4,
  8,
  1,
  2,
  4,
  8,
  2,
  3,
  5,
  9,
  17,
  -1,
  -1,
  -1,
  -1,
  -1,
  -1,
  -1,
];

/**
 * Advances the cursor past the current value. It uses no recursion: it only counts pending elements, never more than
 * there are bytes left. Returns the number of values skipped, including nested ones, or -1 for invalid bytes.
 */
export function skip(cursor: Cursor): number {
  const { bytes, end } = cursor;
  let pending = 1;
  let passed = 0;
  while (pending > 0) {
    if (pending > end - cursor.position) return -1;
    pending--;
    passed++;
    const lead = bytes[cursor.position++]!;
    if (lead < 0x80 || lead >= 0xe0) continue;
    const fixed = lead < 0xc0 ? -1 : FIXED_BYTES[lead - 0xc0]!;
    if (fixed >= 0) {
      cursor.position += fixed;
      continue;
    }
    const count = arrayCount(cursor, lead);
    if (count >= 0) {
      pending += count;
      continue;
    }
    const entries = mapCount(cursor, lead);
    if (entries >= 0) {
      pending += entries * 2;
      continue;
    }
    const length = payloadBytes(cursor, lead);
    if (length < 0) return -1;
    cursor.position += length;
  }
  return cursor.position <= end ? passed : -1;
}

/** Returns the payload size of a string, binary data or a variable-length extension, or -1 for the unused byte 0xc1. */
function payloadBytes(cursor: Cursor, lead: number): number {
  const text = textLength(cursor, lead);
  if (text >= 0) return text;
  if (lead >= 0xc7 && lead <= 0xc9) return bytesLength(cursor, lead - 3) + 1;
  return bytesLength(cursor, lead);
}
