/**
 * Bytes as a string with one character for each byte. Such strings compare, join and key a map at the speed of the
 * runtime, and a packet is taken apart without a copy.
 */
export type Binary = string;

/** More arguments than this overflow the stack of some runtimes. */
const PIECE_BYTES = 8_192;

/** The bytes as a string. */
export function toBinary(bytes: Uint8Array): Binary {
  if (bytes.length <= PIECE_BYTES) return String.fromCharCode.apply(null, bytes as unknown as number[]);
  let binary = "";
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) binary += toBinary(bytes.subarray(at, at + PIECE_BYTES));
  return binary;
}

/** The bytes of the string. */
export function toBytes(binary: Binary): Uint8Array {
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

/** The same bytes in memory of their own. A slice keeps its whole packet alive. */
export function copyOf(binary: Binary): Binary {
  return toBinary(toBytes(binary));
}

/** Two lower-case digits for each byte. */
export function toHex(binary: Binary): string {
  return Array.from(binary, (byte) => byte.charCodeAt(0).toString(16).padStart(2, "0")).join("");
}

/** Reads an even number of hexadecimal digits, which the caller has checked. */
export function fromHex(hex: string): Binary {
  return hex.replace(/../g, (digits) => String.fromCharCode(parseInt(digits, 16)));
}

/** So many bytes from `random`, which gives numbers from 0 to below 1. */
export function randomBinary(byteCount: number, random: () => number): Binary {
  return toBinary(Uint8Array.from({ length: byteCount }, () => random() * 256));
}
