/** The content of a file that is being packed. Most stays on disk, because a package may not fit into memory. */
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { KIB } from "../../base/mod.ts";

const CHUNK_BYTES = 64 * KIB;

/** A file of the user's project. */
export interface SourceFile {
  readonly path: string;
  /** Its size in bytes when it was listed. */
  readonly length: number;
}

/** Bytes, or the file that has them. */
export type FileContent = Uint8Array | SourceFile;

/** A buffer and a hasher that no reader uses at the moment. New ones for each file would outrun the garbage collector. */
let spare: Buffer | undefined;
let spareHasher: Bun.CryptoHasher | undefined;

/** Describes a file without reading it. */
export function sourceFile(path: string): SourceFile {
  return { path, length: statSync(path).size };
}

/** Reads the content in chunks. A chunk is valid only until the next one is read. */
export function* chunksOf(content: FileContent): Generator<Uint8Array, void, void> {
  if (content instanceof Uint8Array) return yield content;
  const fd = openSync(content.path, "r");
  const buffer = spare ?? Buffer.allocUnsafe(CHUNK_BYTES);
  spare = undefined;
  try {
    for (let count; (count = readSync(fd, buffer, 0, CHUNK_BYTES, null)) > 0;) {
      yield buffer.subarray(0, count);
      // Most files fit into one chunk, and need no second read to find their end.
      if (count === content.length && count < CHUNK_BYTES) return;
    }
  } finally {
    spare = buffer;
    closeSync(fd);
  }
}

/** The first bytes of the content, one character for each. */
export function headOf(content: FileContent, bytesMax: number): string {
  for (const { buffer, byteOffset, length } of chunksOf(content)) {
    return Buffer.from(buffer, byteOffset, Math.min(length, bytesMax)).toString("latin1");
  }
  return "";
}

/** Computes the SHA-256 of the content in steps, and passes each chunk to `onChunk`. */
export function* hashing(
  content: FileContent,
  onChunk?: (chunk: Uint8Array) => void,
): Generator<undefined, string, void> {
  const hasher = spareHasher ?? new Bun.CryptoHasher("sha256");
  spareHasher = undefined;
  for (const chunk of chunksOf(content)) {
    hasher.update(chunk);
    onChunk?.(chunk);
    yield;
  }
  // A digest resets the hasher.
  spareHasher = hasher;
  return hasher.digest("hex");
}
