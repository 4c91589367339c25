import { CellError } from "../../base/mod.ts";
import { KEY_BYTES_MAX } from "./store_limits.ts";

/**
 * A key in the store's internal form: a string with one character per byte of its UTF-8 encoding. So `<` compares
 * bytes, an ASCII key is unchanged, and the runtime needs one byte per character. UTF-16 would sort differently: a
 * surrogate pair comes before U+FFFF, but its UTF-8 bytes come after.
 */
export type StoredKey = string;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
// deno-lint-ignore no-control-regex
const NOT_ASCII = /[^\x00-\x7f]/;
/** The number of bytes converted per `String.fromCharCode` call, whose argument count is limited. */
const STEP = 4_096;

/** The stored form of a text. */
export function storedKey(text: string): StoredKey {
  return NOT_ASCII.test(text) ? charactersOf(encoder.encode(text)) : text;
}

/** The text of a stored key. */
export function textOf(key: StoredKey): string {
  return NOT_ASCII.test(key) ? decoder.decode(bytesOf(key)) : key;
}

/** The bytes of a stored key. */
export function bytesOf(key: StoredKey): Uint8Array {
  return Uint8Array.from(key, (character) => character.charCodeAt(0));
}

function charactersOf(bytes: Uint8Array): StoredKey {
  let key = "";
  for (let at = 0; at < bytes.length; at += STEP) key += String.fromCharCode(...bytes.subarray(at, at + STEP));
  return key;
}

/** Returns the stored form of a key. Throws INVALID_ARGUMENT if the key is empty or too long. */
export function validKey(text: string): StoredKey {
  const key = storedKey(text);
  if (key.length > 0 && key.length <= KEY_BYTES_MAX) return key;
  const found = key.length === 0 ? "an empty one" : `${key.length}`;
  throw new CellError("INVALID_ARGUMENT", `a key has 1 to ${KEY_BYTES_MAX} bytes, found ${found}`);
}

/** Returns the smallest key that is greater than all keys with this prefix; undefined if there is none. */
export function endOfPrefix(prefix: StoredKey): StoredKey | undefined {
  // Increment the last byte that is below 0xff, and drop the bytes after it.
  for (let length = prefix.length; length > 0; length--) {
    const code = prefix.charCodeAt(length - 1);
    if (code < 0xff) return prefix.slice(0, length - 1) + String.fromCharCode(code + 1);
  }
  return undefined;
}

/** Returns the smallest key that is greater than `key`. */
export function keyAfter(key: StoredKey): StoredKey {
  return `${key}\0`;
}
