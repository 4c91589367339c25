import { GIB } from "../../base/mod.ts";
import type { ByteRange } from "../../host/sys/file_events/mod.ts";
import { blockBytesOf, PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import { readAt } from "./confined_folder.ts";

/** The offsets of fields in a database's header; see https://sqlite.org/fileformat.html#the_database_header */
export const HEADER = { versions: 18, changeCounter: 24, pageCount: 28, validFor: 92, length: 100 } as const;
/** The read and write format version in the header of a database in WAL mode. */
export const WAL_VERSION = 2;
/** The bytes of SQLite's SHARED and EXCLUSIVE locks. */
export const DATABASE_LOCK: ByteRange = [GIB + 2, 510];
/** The byte that a writer with a rollback journal locks first. */
export const RESERVED_LOCK: ByteRange = [GIB + 1, 1];

/** Whether a file begins with a SQLite header. */
export function isDatabase(fd: number | undefined): boolean {
  return blockBytesOf(readAt(fd, 0, HEADER.length)) !== PLAIN_BLOCK_BYTES;
}

/** Whether a database is in WAL mode. */
export function usesWal(fd: number): boolean {
  return readAt(fd, HEADER.versions, 1)[0] === WAL_VERSION;
}
