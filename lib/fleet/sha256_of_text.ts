const DIGEST = new Uint8Array(32);

/** Returns the SHA-256 of `text`, for placement. The next call overwrites the returned array. */
export function sha256OfText(text: string): Uint8Array {
  Bun.SHA256.hash(text, DIGEST);
  return DIGEST;
}
