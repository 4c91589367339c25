import type { Cursor } from "./cursor.ts";
import { readInt32 } from "./fixed_width_numbers.ts";

/** The maximum size of the header of an array or a map. */
export const HEADER_BYTES_MAX = 5;

function read16(cursor: Cursor): number {
  const { bytes, position } = cursor;
  cursor.position = position + 2;
  return (bytes[position]! << 8) | bytes[position + 1]!;
}

function read32(cursor: Cursor): number {
  const { bytes, position } = cursor;
  cursor.position = position + 4;
  return readInt32(bytes, position) >>> 0;
}

/** Reads a byte, or 0 past the end of the buffer. The position is then past the end too, which reveals the error. */
function read8(cursor: Cursor): number {
  return cursor.bytes[cursor.position++]! | 0;
}

/**
 * Reads the byte length of a string whose first byte `lead` was just read. Advances the cursor. Returns -1 if it is not
 * a string.
 */
export function textLength(cursor: Cursor, lead: number): number {
  if (lead >= 0xa0 && lead < 0xc0) return lead & 0x1f;
  if (lead === 0xd9) return read8(cursor);
  if (lead === 0xda) return read16(cursor);
  if (lead === 0xdb) return read32(cursor);
  return -1;
}

/** Like `textLength`, for binary data. */
export function bytesLength(cursor: Cursor, lead: number): number {
  if (lead === 0xc4) return read8(cursor);
  if (lead === 0xc5) return read16(cursor);
  if (lead === 0xc6) return read32(cursor);
  return -1;
}

/** Reads the element count of the array that begins with `lead`. Returns -1 if it is not an array. */
export function arrayCount(cursor: Cursor, lead: number): number {
  if (lead >= 0x90 && lead < 0xa0) return lead & 0x0f;
  if (lead === 0xdc) return read16(cursor);
  if (lead === 0xdd) return read32(cursor);
  return -1;
}

/** Reads the entry count of the map that begins with `lead`. Returns -1 if it is not a map. */
export function mapCount(cursor: Cursor, lead: number): number {
  if (lead >= 0x80 && lead < 0x90) return lead & 0x0f;
  if (lead === 0xde) return read16(cursor);
  if (lead === 0xdf) return read32(cursor);
  return -1;
}

/** Writes the header of an array and gives the position after it. */
export function writeArrayHeader(bytes: Uint8Array, position: number, count: number): number {
  return writeHeader(bytes, position, count, 0x90, 0xdc);
}

/** Writes the header of a map and gives the position after it. */
export function writeMapHeader(bytes: Uint8Array, position: number, count: number): number {
  return writeHeader(bytes, position, count, 0x80, 0xde);
}

function writeHeader(bytes: Uint8Array, position: number, count: number, short: number, lead16: number): number {
  if (count < 16) {
    bytes[position] = short | count;
    return position + 1;
  }
  if (count < 0x10000) {
    bytes[position] = lead16;
    bytes[position + 1] = count >>> 8;
    bytes[position + 2] = count;
    return position + 3;
  }
  bytes[position] = lead16 + 1;
  bytes[position + 1] = count >>> 24;
  bytes[position + 2] = count >>> 16;
  bytes[position + 3] = count >>> 8;
  bytes[position + 4] = count;
  return position + HEADER_BYTES_MAX;
}
