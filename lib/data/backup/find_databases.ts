import { closeSync, constants, openSync, readdirSync, readSync } from "node:fs";
import { join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { blockBytesOf, PLAIN_BLOCK_BYTES } from "../changes/mod.ts";

/** Opens a file for reading, safely even if the program has replaced it with a link or a pipe. */
export function openToRead(path: string): Disposable & { readonly fd: number } {
  const fd = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  return { fd, [Symbol.dispose]: () => closeSync(fd) };
}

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
    for (const entry of orElse(() => readdirSync(join(folder, parent), { withFileTypes: true }), [])) {
      if (performance.now() > untilMs) return;
      const path = join(parent, entry.name);
      if (entry.isDirectory()) parents.push(path);
      using file = entry.isFile() ? orElse(() => openToRead(join(folder, path)), undefined) : undefined;
      const header = file && bytesAt(file.fd, 0, 100);
      if (header !== undefined && blockBytesOf(header) !== PLAIN_BLOCK_BYTES) yield { path, header };
    }
  }
}
