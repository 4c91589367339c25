/** The content of a file that is being packed. Most stays on disk, because a package may not fit into memory. */
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { KIB, SECOND } from "../../base/mod.ts";

const CHUNK_BYTES = 64 * KIB;
/** After this time, a further change gives a file other times. The coarsest file system, FAT, counts in steps of 2 s. */
export const SETTLED_AGE_MS: number = 3 * SECOND;

/** A file of the user's project. */
export interface SourceFile {
  readonly path: string;
  /** Its size in bytes when it was listed. */
  readonly length: number;
  /** Whether its owner could execute it when it was listed. */
  readonly isExecutable?: boolean;
  /**
   * A fingerprint of its path, inode, size and times when it was listed. No program can set the change time, so an
   * equal stamp means equal content. Undefined if the file was so new that a change in the same instant could keep its times.
   */
  readonly stamp?: string | undefined;
}

/** Bytes, or the file that has them. */
export type FileContent = Uint8Array | SourceFile;

/** A buffer and a hasher that no reader uses at the moment. New ones for each file would outrun the garbage collector. */
let spare: Buffer | undefined;
let spareHasher: Bun.CryptoHasher | undefined;

/** Describes a file without reading it. */
export function sourceFile(path: string): SourceFile {
  // The clock is read first, so that a pause of this process cannot make a new file look settled.
  const settledBeforeMs = Date.now() - SETTLED_AGE_MS;
  const { dev, ino, size, mode, mtimeMs, ctimeMs } = statSync(path);
  const stamp = Math.max(mtimeMs, ctimeMs) < settledBeforeMs
    ? Bun.hash(`${dev} ${ino} ${size} ${mtimeMs} ${ctimeMs} ${path}`).toString(36)
    : undefined;
  return { path, length: size, isExecutable: (mode & 0o100) !== 0, stamp };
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
