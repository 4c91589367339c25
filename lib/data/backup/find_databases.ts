import { readSync } from "node:fs";
import { orElse } from "../../base/mod.ts";
import { joinPath } from "../../host/sys/file_events/mod.ts";
import { blockBytesOf, namesIn, openToRead, PLAIN_BLOCK_BYTES, statusOf } from "../changes/mod.ts";

/** Reads a range of a file. Bytes past the end of the file are zeros. */
export function bytesAt(fd: number, offset: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  readSync(fd, bytes, 0, length, offset);
  return bytes;
}

/** Yields the SQLite databases below a folder, breadth first. Stops at `untilMs` on the monotonic clock. */
export function* findDatabases(folder: string, untilMs = Infinity): Generator<{ path: string; header: Buffer }> {
  const parents = [""];
  for (const parent of parents) {
    for (const name of orElse(() => namesIn(joinPath(folder, parent)), [])) {
      if (performance.now() > untilMs) return;
      const path = joinPath(parent, name);
      const entry = orElse(() => statusOf(joinPath(folder, path)), undefined);
      if (entry === undefined) continue;
      if (entry.isDirectory()) parents.push(path);
      using file = entry.isFile() ? orElse(() => openToRead(joinPath(folder, path)), undefined) : undefined;
      const header = file && bytesAt(file.fd, 0, 100);
      if (header !== undefined && blockBytesOf(header) !== PLAIN_BLOCK_BYTES) yield { path, header };
    }
  }
}
