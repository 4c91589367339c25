import { createReadStream } from "node:fs";
import { createGunzip, createZstdDecompress } from "node:zlib";
import { KIB } from "../../base/mod.ts";

/** Chunks of 256 KiB save an eighth of the CPU time, but raise the peak of memory by 13 MiB. */
const CHUNK_BYTES = 64 * KIB;

/** The compression of the data at `offset` in a file, by its first bytes. Some tools give a layer the wrong media type. */
export async function compressionOf(path: string, offset = 0): Promise<"gzip" | "zstd" | undefined> {
  const magic = (await Bun.file(path).slice(offset, offset + 4).bytes()).toHex();
  if (magic.startsWith("1f8b08")) return "gzip";
  // The second form is a skippable frame (RFC 8878, 3.1.2).
  return /^(?:28b52ffd|5.2a4d18)$/.test(magic) ? "zstd" : undefined;
}

/** The tar archive in a layer's file. `onBytes` gets the number of the file's bytes that were read so far. */
export async function* decompress(path: string, onBytes: (bytes: number) => void): AsyncGenerator<Uint8Array> {
  const compression = await compressionOf(path);
  const decoder = compression &&
    { gzip: createGunzip, zstd: createZstdDecompress }[compression]({ chunkSize: CHUNK_BYTES });
  const file = createReadStream(path, { highWaterMark: CHUNK_BYTES });
  if (decoder !== undefined) file.on("error", (error) => decoder.destroy(error)).pipe(decoder);
  try {
    for await (const chunk of decoder ?? file) {
      yield chunk;
      onBytes(file.bytesRead);
    }
  } finally {
    file.destroy();
  }
}
