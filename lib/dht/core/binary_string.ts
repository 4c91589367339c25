/**
 * Bytes as a string with one character per byte. The runtime compares, concatenates and hashes such strings quickly,
 * and slices a packet without copying.
 */
export type Binary = string;

/** The number of bytes converted per `String.fromCharCode` call. More arguments overflow the stack of some runtimes. */
const PIECE_BYTES = 8_192;

/** Converts bytes to a string with one character per byte. */
export function toBinary(bytes: Uint8Array): Binary {
  if (bytes.length <= PIECE_BYTES) return String.fromCharCode.apply(null, bytes as unknown as number[]);
  let binary = "";
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) binary += toBinary(bytes.subarray(at, at + PIECE_BYTES));
  return binary;
}

/** Converts a string with one character per byte back to bytes. */
export function toBytes(binary: Binary): Uint8Array {
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

/** Returns a copy with its own memory. A slice would keep its whole packet alive. */
export function copyOf(binary: Binary): Binary {
  return toBinary(toBytes(binary));
}

/** Encodes bytes as lower-case hexadecimal. */
export function toHex(binary: Binary): string {
  return Array.from(binary, (byte) => byte.charCodeAt(0).toString(16).padStart(2, "0")).join("");
}

/** Reads an even number of hexadecimal digits, which the caller has checked. */
export function fromHex(hex: string): Binary {
  return hex.replace(/../g, (digits) => String.fromCharCode(parseInt(digits, 16)));
}

/** Returns `byteCount` random bytes. `random` returns numbers in [0, 1). */
export function randomBinary(byteCount: number, random: () => number): Binary {
  return toBinary(Uint8Array.from({ length: byteCount }, () => random() * 256));
}
