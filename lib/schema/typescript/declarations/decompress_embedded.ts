/**
 * Decompresses and parses the output of `packed` in embed_declarations.ts. Packed text takes a tenth of its size in the
 * executable.
 */
export function unpacked(text: string): unknown {
  return JSON.parse(new TextDecoder().decode(Bun.zstdDecompressSync(Buffer.from(text, "base64"))));
}
