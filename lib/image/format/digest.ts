/** A blob's digest, and its size in bytes. */
export interface Descriptor {
  readonly digest: string;
  readonly size: number;
}

/** Whether a value is "sha256:" and 64 hexadecimal digits. Cell supports no other algorithm. */
export function isDigest(value: unknown): value is string {
  return typeof value === "string" && /^sha256:[0-9a-f]{64}$/.test(value);
}

/** The digest of a blob that fits in memory. */
export function digestOf(bytes: Uint8Array): string {
  return `sha256:${Bun.CryptoHasher.hash("sha256", bytes, "hex")}`;
}

/** A digest with its first 12 digits, for messages. */
export function shortDigest(digest: string): string {
  return digest.slice(0, "sha256:".length + 12);
}
