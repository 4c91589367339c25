import { openSync, readSync } from "node:fs";
import { CellError } from "../../../base/mod.ts";
import { ownedFile } from "./owned_file.ts";

/**
 * Reads a whole file, which may be an endless pipe or device. Throws INVALID_ARGUMENT with the message `tooLong` beyond
 * `bytesMax`, and file system errors.
 */
export function readBoundedFile(path: string, bytesMax: number, tooLong: string): Uint8Array {
  const buffer = new Uint8Array(bytesMax + 1);
  using file = ownedFile(openSync(path, "r"));
  for (let byteCount = 0; byteCount <= bytesMax;) {
    const read = readSync(file.fd, buffer, byteCount, buffer.length - byteCount, null);
    if (read === 0) return buffer.subarray(0, byteCount);
    byteCount += read;
  }
  throw new CellError("INVALID_ARGUMENT", tooLong);
}

/** Reads a stream to its end. Throws the error of `tooLong` as soon as it has more than `bytesMax` bytes. */
export async function collectBytes(
  chunks: AsyncIterable<Uint8Array> | null,
  bytesMax: number,
  tooLong: () => Error,
): Promise<Buffer> {
  const collected: Uint8Array[] = [];
  let byteCount = 0;
  for await (const chunk of chunks ?? []) {
    byteCount += chunk.length;
    if (byteCount > bytesMax) throw tooLong();
    collected.push(chunk);
  }
  return Buffer.concat(collected);
}
