import { type ParseEvent, Parser } from "tar/core/raw";
import { invalidImage } from "../format/mod.ts";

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
 * the padding after its last file, as those of `umoci insert` do.
 */
export async function readTar(chunks: AsyncIterable<Uint8Array>, handle: (event: ParseEvent) => void): Promise<void> {
  const parser = tarParser();
  let [readBytes, contentEnd, isInEntry] = [0, 0, false];
  for await (const chunk of chunks) {
    readBytes += chunk.length;
    parser.push(chunk);
    for (let event = parser.next(); event !== undefined; event = parser.next()) {
      if (event.type === "end") return;
      if (event.type === "entry") contentEnd = parser.offset + event.entry.size;
      isInEntry = event.type !== "entryEnd";
      handle(event);
    }
  }
  if (isInEntry ? readBytes < contentEnd : readBytes > parser.position) {
    throw invalidImage("the tar archive is cut off");
  }
  if (isInEntry) handle({ type: "entryEnd" });
}
