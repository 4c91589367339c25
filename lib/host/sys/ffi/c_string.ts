/** Encodes a text as a C string: UTF-8 with a zero byte at its end. */
export function cString(text: string): Uint8Array {
  return new TextEncoder().encode(`${text}\0`);
}
