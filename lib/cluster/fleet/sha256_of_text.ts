const DIGEST = new Uint8Array(32);

/** The hash of placement. The result is good until the next call. */
export function sha256OfText(text: string): Uint8Array {
  Bun.SHA256.hash(text, DIGEST);
  return DIGEST;
}
