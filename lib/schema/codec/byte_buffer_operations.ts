import { type GrowableBuffer, KIB } from "../../base/mod.ts";
import { copy } from "./buffer_methods.ts";

/**
 * Reserves `count` bytes at `position`, which generated code keeps in a local variable. Returns the buffer, which may
 * be new.
 */
export function grow(writer: GrowableBuffer, position: number, count: number): Uint8Array<ArrayBuffer> {
  const { length } = writer;
  writer.length = position;
  writer.reserve(count);
  writer.length = length;
  return writer.bytes;
}

/** Appends bytes with their header and gives the position after them. */
export function writeBytes(writer: GrowableBuffer, position: number, value: Uint8Array): number {
  const count = value.length;
  const bytes = position + count + 5 > writer.bytes.length ? grow(writer, position, count + 5) : writer.bytes;
  if (count < 0x100) {
    bytes[position++] = 0xc4;
  } else if (count < 0x10000) {
    bytes[position++] = 0xc5;
    bytes[position++] = count >>> 8;
  } else {
    bytes[position++] = 0xc6;
    bytes[position++] = count >>> 24;
    bytes[position++] = count >>> 16;
    bytes[position++] = count >>> 8;
  }
  bytes[position++] = count;
  bytes.set(value, position);
  return position + count;
}

/** The size from which copying through a view is cheaper than allocating zeroed memory and filling it. */
const VIEWED_BYTES_MIN = 1 * KIB;

/** Copies a range of bytes, so that the result does not keep the frame alive. */
export function copyBytes(bytes: Uint8Array, start: number, end: number): Uint8Array {
  const count = end - start;
  if (count >= VIEWED_BYTES_MIN) return new Uint8Array(bytes.subarray(start, end));
  const own = new Uint8Array(count);
  copy.call(bytes, own, 0, start, end);
  return own;
}

/** Whether the bytes at `position` equal `expected`. */
export function matches(bytes: Uint8Array, position: number, expected: Uint8Array): boolean {
  for (let index = 0; index < expected.length; index++) {
    if (bytes[position + index] !== expected[index]) return false;
  }
  return true;
}
