import { type GrowableBuffer, KIB } from "../../base/mod.ts";
import { grow } from "./byte_buffer_operations.ts";
import { byteLength, copy, latin1Slice, utf8Slice, utf8Write } from "./buffer_methods.ts";

/**
 * The maximum length of a string that is encoded by a JavaScript loop. For longer strings the native call, which costs
 * about 12 ns, is faster (measured on Bun).
 */
const LOOP_LENGTH_MAX = 16;
/**
 * The maximum size of a string that is checked for ASCII by a loop over its bytes. For longer strings it is faster to
 * decode them as Latin-1 and measure the result.
 */
const ASCII_CHECK_BYTES_MAX = 64;
/**
 * The number of leading bytes of a long string that are checked for ASCII first. Non-ASCII text usually shows within
 * them.
 */
const PEEKED_BYTES = 16;
/** The size of the reusable buffer into which short non-ASCII texts are copied. */
const OWN_BYTES_MIN = 1 * KIB;
/** The size of the reusable buffer once a longer text has been seen. Texts above this size get their own buffer. */
const OWN_BYTES_MAX = 64 * KIB;
/** The length from which a string is measured before space is reserved, instead of reserving for the worst case. */
const MEASURE_LENGTH_MIN = 4096;
/** A UTF-16 code unit takes at most this many bytes in UTF-8. */
export const UTF8_BYTES_MAX = 3;

let strictDecoder: TextDecoder | undefined;
let own = new Uint8Array(0);

/** Appends a string with its header and gives the position after it; -1 for a string with a lone surrogate. */
export function writeText(writer: GrowableBuffer, position: number, text: string): number {
  const length = text.length;
  if (length > LOOP_LENGTH_MAX) return writeLongText(writer, position, text);
  let bytes = writer.bytes;
  if (position + 1 + length > bytes.length) bytes = grow(writer, position, 1 + length);
  for (let index = 0; index < length; index++) {
    const unit = text.charCodeAt(index);
    if (unit > 0x7f) return writeLongText(writer, position, text);
    bytes[position + 1 + index] = unit;
  }
  bytes[position] = 0xa0 | length;
  return position + 1 + length;
}

function writeLongText(writer: GrowableBuffer, position: number, text: string): number {
  const length = text.length;
  const bytesMax = length < MEASURE_LENGTH_MIN ? length * UTF8_BYTES_MAX : byteLength(text);
  let bytes = writer.bytes;
  if (position + HEADER_BYTES_MAX + bytesMax > bytes.length) {
    bytes = grow(writer, position, HEADER_BYTES_MAX + bytesMax);
  }
  // Assume the header size of an ASCII string. Other strings may have to be moved afterwards.
  const guessedHeader = headerBytes(length);
  const count = utf8Write.call(bytes, text, position + guessedHeader);
  if (count !== length && !text.isWellFormed()) return -1;
  const header = headerBytes(count);
  if (header !== guessedHeader) {
    bytes.copyWithin(position + header, position + guessedHeader, position + guessedHeader + count);
  }
  writeHeader(bytes, position, count);
  return position + header + count;
}

const HEADER_BYTES_MAX = 5;

function headerBytes(count: number): number {
  return count < 32 ? 1 : count < 0x100 ? 2 : count < 0x10000 ? 3 : HEADER_BYTES_MAX;
}

function writeHeader(bytes: Uint8Array, position: number, count: number): void {
  if (count < 32) bytes[position] = 0xa0 | count;
  else if (count < 0x100) {
    bytes[position] = 0xd9;
    bytes[position + 1] = count;
  } else if (count < 0x10000) {
    bytes[position] = 0xda;
    bytes[position + 1] = count >>> 8;
    bytes[position + 2] = count;
  } else {
    bytes[position] = 0xdb;
    bytes[position + 1] = count >>> 24;
    bytes[position + 2] = count >>> 16;
    bytes[position + 3] = count >>> 8;
    bytes[position + 4] = count;
  }
}

/**
 * Decodes the bytes from `start` to `end`. Returns undefined if they are not UTF-8.
 *
 * The bytes may change at any moment (see `mod.ts`). The runtime's UTF-8 decoder measures first and converts
 * afterwards, so it gets only private copies. Latin-1 decoding is safe in place, since it makes one character per byte.
 * At worst, the string differs from the bytes that were checked.
 */
export function readText(bytes: Uint8Array, start: number, end: number): string | undefined {
  const count = end - start;
  if (count > ASCII_CHECK_BYTES_MAX) return readLongText(bytes, start, end);
  if (count === 0) return "";
  let union = 0;
  for (let index = start; index < end; index++) union |= bytes[index]!;
  return union < 0x80 ? latin1Slice.call(bytes, start, end) : readUtf8(bytes, start, end);
}

function readLongText(bytes: Uint8Array, start: number, end: number): string | undefined {
  let union = 0;
  for (let index = start; index < start + PEEKED_BYTES; index++) union |= bytes[index]!;
  if (union >= 0x80) return readUtf8(bytes, start, end);
  const text = latin1Slice.call(bytes, start, end);
  return byteLength(text) === end - start ? text : readUtf8(bytes, start, end);
}

/** Decodes UTF-8 from a private copy of the bytes. */
function readUtf8(bytes: Uint8Array, start: number, end: number): string | undefined {
  const count = end - start;
  const own = ownBytes(count);
  copy.call(bytes, own, 0, start, end);
  const text = utf8Slice.call(own, 0, count);
  return text.includes("\ufffd") ? readStrictly(own.subarray(0, count)) : text;
}

function ownBytes(count: number): Uint8Array {
  if (count > OWN_BYTES_MAX) return new Uint8Array(count);
  if (own.length < count) own = new Uint8Array(count <= OWN_BYTES_MIN ? OWN_BYTES_MIN : OWN_BYTES_MAX);
  return own;
}

/**
 * Decodes strictly, to distinguish real U+FFFD characters from those that the fast decoder substitutes for invalid
 * UTF-8.
 */
function readStrictly(own: Uint8Array): string | undefined {
  strictDecoder ??= new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  try {
    return strictDecoder.decode(own);
  } catch {
    return undefined;
  }
}

/**
 * The maximum size of a dictionary key whose decoded string is cached. The cache is direct-mapped by hash, and has 256
 * slots.
 */
const KEPT_KEY_BYTES_MAX = 32;
const KEPT_KEYS_MASK = 0xff;
const keptKeys: string[] = [];

/**
 * Like `readText`, with a cache, for a dictionary's keys. Keys repeat, and a string that was a key before is looked up
 * much faster than an equal new one. Other strings are not cached, since most occur once.
 */
export function readKeyText(bytes: Uint8Array, start: number, end: number): string | undefined {
  const count = end - start;
  if (count === 0 || count > KEPT_KEY_BYTES_MAX) return readText(bytes, start, end);
  const hash = (bytes[start]! * 31 + bytes[end - 1]!) * 31 + bytes[start + (count >> 1)]! * 7 + count * 131;
  const place = hash & KEPT_KEYS_MASK;
  const kept = keptKeys[place];
  if (kept !== undefined && kept.length === count) {
    let index = 0;
    while (index < count && kept.charCodeAt(index) === bytes[start + index]) index++;
    if (index === count) return kept;
  }
  const text = readText(bytes, start, end);
  if (text !== undefined && text.length === count) keptKeys[place] = text;
  return text;
}
