/** SHA-256 as 64 hexadecimal digits. */
export function hashOf(bytes: Uint8Array): string {
  return Bun.CryptoHasher.hash("sha256", bytes, "hex");
}

/** Whether a text is what `hashOf` gives. */
export function isHash(text: string): boolean {
  return /^[0-9a-f]{64}$/.test(text);
}
