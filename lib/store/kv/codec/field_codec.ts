import { type ByteReader, type ByteWriter, CellError, MalformedError } from "../../../base/mod.ts";
import { type StoredKey, storedKey } from "../key.ts";
import { CALLER_BYTES_MAX, KEY_BYTES_MAX, VALUE_BYTES_MAX } from "../store_limits.ts";

// The field types that commands, answers and checkpoints share. Reading throws `MalformedError`. Writing throws
// INVALID_ARGUMENT for a value that could not be read back, since such a value comes from a user.

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/**
 * Reusable buffers, one for each length, for decoding keys of up to 63 bytes. Startup reads millions of keys, and a new
 * view for each would create garbage.
 */
const SHORT_KEYS = Array.from({ length: 64 }, (_, length) => new Uint8Array(length));

/** Reads a key: UTF-8 text of at most KEY_BYTES_MAX bytes, prefixed by its length (u16). */
export function readKey(reader: ByteReader, what: string): string {
  const length = reader.uint16(what);
  if (length > KEY_BYTES_MAX) {
    throw new MalformedError(`${what} has ${length} bytes, expected at most ${KEY_BYTES_MAX}`);
  }
  const short = SHORT_KEYS[length];
  return decoded(short === undefined ? reader.view(length, what) : reader.fill(short, what), what);
}

/** Writes what `readKey` reads. */
export function writeKey(writer: ByteWriter, text: string): void {
  if (!text.isWellFormed()) throw unwritable("a key", "well-formed text", "half of a surrogate pair");
  const key = storedKey(text);
  if (key.length > KEY_BYTES_MAX) throw unwritable("a key", `at most ${KEY_BYTES_MAX} bytes`, `${key.length}`);
  writeStoredKey(writer, key);
}

/** Like `writeKey`, for a key that is already in stored form. */
export function writeStoredKey(writer: ByteWriter, key: StoredKey): void {
  writer.uint16(key.length).reserve(key.length);
  const { bytes, length } = writer;
  for (let index = 0; index < key.length; index++) bytes[length + index] = key.charCodeAt(index);
  writer.length = length + key.length;
}

/** Writes a value, prefixed by its length (u32). */
export function writeValue(writer: ByteWriter, value: Uint8Array): void {
  if (value.length > VALUE_BYTES_MAX) {
    throw unwritable("a value", `at most ${VALUE_BYTES_MAX} bytes`, `${value.length}: store it in parts, or elsewhere`);
  }
  writer.block(value);
}

/** Writes a caller's name: printable ASCII, prefixed by its length (u8). */
export function writeCaller(writer: ByteWriter, name: string): void {
  if (name.length > CALLER_BYTES_MAX || !/^[ -~]*$/.test(name)) {
    throw unwritable("a caller", `at most ${CALLER_BYTES_MAX} characters of printable ASCII`, JSON.stringify(name));
  }
  writer.ascii(name);
}

/** Writes a whole number (u64, below 2^53). */
export function writeWhole(writer: ByteWriter, value: number, what: string): void {
  if (!Number.isSafeInteger(value) || value < 0) throw unwritable(what, "a whole number from 0 on", `${value}`);
  writer.uint53(value);
}

function unwritable(what: string, expected: string, found: string): CellError {
  return new CellError("INVALID_ARGUMENT", `${what}: expected ${expected}, found ${found}`);
}

/** Reads UTF-8 text, prefixed by its length (u32). */
export function readText(reader: ByteReader, bytesMax: number, what: string): string {
  return decoded(reader.block(bytesMax, what), what);
}

function decoded(bytes: Uint8Array, what: string): string {
  try {
    return decoder.decode(bytes);
  } catch {
    throw new MalformedError(`${what} is not UTF-8`);
  }
}

export function readFlag(reader: ByteReader, what: string): boolean {
  return readOneOf(reader, [false, true], what);
}

export function writeFlag(writer: ByteWriter, flag: boolean): void {
  writer.uint8(flag ? 1 : 0);
}

/** Reads an enum value, encoded as its index in `values` (u8). The order of `values` must never change. */
export function readOneOf<T>(reader: ByteReader, values: readonly T[], what: string): T {
  const place = reader.uint8(what);
  if (place >= values.length) throw new MalformedError(`${what} is ${place}, expected 0 to ${values.length - 1}`);
  return values[place]!;
}

/** Writes what `readOneOf` reads. */
export function writeOneOf<T>(writer: ByteWriter, values: readonly T[], value: T): void {
  writer.uint8(values.indexOf(value));
}

/** Reads a list, prefixed by its number of items (u32). */
export function readList<T>(reader: ByteReader, countMax: number, what: string, read: () => T): T[] {
  const count = reader.uint32(`the number of ${what}`);
  if (count > countMax) throw new MalformedError(`there are ${count} ${what}, expected at most ${countMax}`);
  const list: T[] = [];
  for (let index = 0; index < count; index++) list.push(read());
  return list;
}

/** Writes what `readList` reads. */
export function writeList<T>(
  writer: ByteWriter,
  list: readonly T[],
  countMax: number,
  what: string,
  write: (value: T) => void,
): void {
  if (list.length > countMax) throw unwritable(what, `at most ${countMax}`, `${list.length}`);
  writer.uint32(list.length);
  for (const value of list) write(value);
}

/** Reads an optional integer, where 2^53 - 1 encodes undefined. */
export function readOptional(reader: ByteReader, what: string): number | undefined {
  const value = reader.uint53(what);
  return value === Number.MAX_SAFE_INTEGER ? undefined : value;
}

/** Writes what `readOptional` reads. */
export function writeOptional(writer: ByteWriter, value: number | undefined): void {
  writeWhole(writer, value ?? Number.MAX_SAFE_INTEGER, "a limit");
}
