/** SHA-256 as 64 hexadecimal digits. */
export function hashOf(bytes: Uint8Array): string {
  return Bun.CryptoHasher.hash("sha256", bytes, "hex");
}

/** Reports whether `text` has the format of a `hashOf` result. */
export function isHash(text: string): boolean {
  return /^[0-9a-f]{64}$/.test(text);
}
