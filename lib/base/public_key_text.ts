import { CellError } from "./errors.ts";

const PREFIX = "ed25519:";
const KEY_TEXT = /^(?:ed25519:)?([0-9a-f]{64})$/i;

/** Formats a raw Ed25519 public key as "ed25519:" and 64 hexadecimal digits. */
export function formatPublicKey(key: Uint8Array): string {
  return PREFIX + Array.from(key, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Parses the output of `formatPublicKey`. Case is ignored and the prefix is optional. Undefined for other text. */
export function publicKeyIn(text: string): Uint8Array | undefined {
  const digits = KEY_TEXT.exec(text.trim())?.[1]?.match(/../g);
  return digits == null ? undefined : Uint8Array.from(digits, (pair) => parseInt(pair, 16));
}

/** Like `publicKeyIn`, but throws INVALID_ARGUMENT for invalid text. */
export function parsePublicKey(text: string): Uint8Array {
  const key = publicKeyIn(text);
  if (key !== undefined) return key;
  const found = JSON.stringify(text.slice(0, 80));
  throw new CellError("INVALID_ARGUMENT", `expected a key, "${PREFIX}" and 64 hexadecimal digits, found ${found}`);
}
