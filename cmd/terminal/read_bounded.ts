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
