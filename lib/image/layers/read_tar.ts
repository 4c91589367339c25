import { type ParseEvent, Parser } from "tar/core/raw";
import { MIB } from "../../base/mod.ts";
import { invalidImage } from "../format/mod.ts";

/** The unit of a tar archive. */
export const BLOCK_BYTES = 512;
/** The maximum size of one entry's headers together. The parser allows 1 MiB for each. */
const HEADERS_BYTES_MAX = 4 * MIB;

/** Rounds a size up to whole blocks. */
export function padded(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
}

/** A parser that throws at an invalid header. Unlike the library's strict mode it accepts an empty archive, as images have them. */
export function tarParser(): Parser {
  return new Parser({
    onwarn(code, message): void {
      if (code === "TAR_ENTRY_INVALID") throw invalidImage(`it is not a valid tar archive: ${message}`);
    },
  });
}

/**
 * Passes the entries of an archive and their contents to `handle`. Throws if the archive is malformed or cut off. It may lack
 * the padding after its last file, as those of `umoci insert` do. A sparse entry comes with the blocks of its headers.
 */
export async function readTar(
  chunks: AsyncIterable<Uint8Array>,
  handle: (event: ParseEvent, sparseHeaders?: Buffer) => void,
): Promise<void> {
  const parser = tarParser();
  let readBytes = 0;
  let contentEnd = 0;
  let isInEntry = false;
  // The part of the next entry's headers that earlier chunks had.
  let headers: Uint8Array[] = [];
  for await (const chunk of chunks) {
    const chunkAt = readBytes;
    const headersUpTo = (end: number): Uint8Array =>
      chunk.subarray(Math.max(0, padded(contentEnd) - chunkAt), end - chunkAt);
    readBytes += chunk.length;
    parser.push(chunk);
    for (let event = parser.next(); event !== undefined; event = parser.next()) {
      if (event.type === "end") return;
      isInEntry = event.type !== "entryEnd";
      const isSparse = event.type === "entry" && event.entry.type === "SparseFile";
      handle(event, isSparse ? Buffer.concat([...headers, headersUpTo(parser.offset)]) : undefined);
      if (event.type === "entry") {
        contentEnd = parser.offset + event.entry.size;
        headers = [];
      }
    }
    if (readBytes - contentEnd > HEADERS_BYTES_MAX) throw invalidImage("the headers of an entry exceed 4 MiB");
    if (readBytes > contentEnd) headers.push(Buffer.from(headersUpTo(readBytes)));
  }
  if (isInEntry ? readBytes < contentEnd : readBytes > parser.position) {
    throw invalidImage("the tar archive is cut off");
  }
  if (isInEntry) handle({ type: "entryEnd" });
}
