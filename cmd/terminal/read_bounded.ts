import { closeSync, openSync, readSync } from "node:fs";
import { CellError } from "../../lib/base/mod.ts";

/**
 * Reads all of stdin. Throws INVALID_ARGUMENT with the message `tooLong` beyond `bytesMax`. `check` sees each chunk,
 * and may throw to stop reading.
 */
export async function readStdin(
  bytesMax: number,
  tooLong: string,
  check?: (chunk: Uint8Array) => void,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let byteCount = 0;
  for await (const chunk of Bun.stdin.stream()) {
    check?.(chunk);
    chunks.push(chunk);
    byteCount += chunk.length;
    if (byteCount > bytesMax) throw new CellError("INVALID_ARGUMENT", tooLong);
  }
  return Buffer.concat(chunks);
}

/** Like `readStdin`, for a file, which may be an endless pipe or device. Also throws file system errors. */
export function readBoundedFile(path: string, bytesMax: number, tooLong: string): Uint8Array {
  const buffer = new Uint8Array(bytesMax + 1);
  const fd = openSync(path, "r");
  try {
    for (let byteCount = 0; byteCount <= bytesMax;) {
      const read = readSync(fd, buffer, byteCount, buffer.length - byteCount, null);
      if (read === 0) return buffer.subarray(0, byteCount);
      byteCount += read;
    }
    throw new CellError("INVALID_ARGUMENT", tooLong);
  } finally {
    closeSync(fd);
  }
}
