import { CellError } from "../../base/mod.ts";
import { KEY_BYTES_MAX } from "./store_limits.ts";

/**
 * A key as the store has it: a string with one character for each byte of the key's UTF-8 form. So `<` compares bytes,
 * a key of ASCII is itself, and no key takes two bytes for a character. Texts of UTF-16 would be in another order:
 * a surrogate pair comes before U+FFFF, and its bytes after.
 */
export type StoredKey = string;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
// deno-lint-ignore no-control-regex
const NOT_ASCII = /[^\x00-\x7f]/;
/** A character for each byte, in steps: a call takes so many arguments. */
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

/** The stored form of a key that a value can have. Throws INVALID_ARGUMENT if it is empty or too long. */
export function validKey(text: string): StoredKey {
  const key = storedKey(text);
  if (key.length > 0 && key.length <= KEY_BYTES_MAX) return key;
  const found = key.length === 0 ? "an empty one" : `${key.length}`;
  throw new CellError("INVALID_ARGUMENT", `a key has 1 to ${KEY_BYTES_MAX} bytes, found ${found}`);
}

/** The first key behind all that begin with a prefix; undefined if there is none. */
export function endOfPrefix(prefix: StoredKey): StoredKey | undefined {
  // The last byte that can grow does, and what follows it goes: 0xff is the end of its row.
  for (let length = prefix.length; length > 0; length--) {
    const code = prefix.charCodeAt(length - 1);
    if (code < 0xff) return prefix.slice(0, length - 1) + String.fromCharCode(code + 1);
  }
  return undefined;
}

/** The first key behind this one. */
export function keyAfter(key: StoredKey): StoredKey {
  return `${key}\0`;
}
