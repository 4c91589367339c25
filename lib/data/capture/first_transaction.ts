import { type ByteRange, lockOn } from "../../host/sys/file_events/mod.ts";
import { databaseOf } from "../watch/mod.ts";
import { readAt } from "./confined_folder.ts";
import { HEADER, RESERVED_LOCK } from "./database_file.ts";
import type { FileAccess } from "./file_access.ts";

/** SQLite never locks this byte, unlike a program that locks a whole file. */
const FIRST_BYTE: ByteRange = [0, 1];

/**
 * Whether a file is a new database in its first transaction, or the journal of one. SQLite writes the header only at the
 * commit, so both look like plain files until then, although they hold no data yet.
 */
export function isInFirstTransaction(file: FileAccess): boolean {
  const database = databaseOf(file.path);
  if (database === undefined) return isUncommitted(file.fd());
  return file.context.folder.withFile(database, isUncommitted) ?? false;
}

function isUncommitted(fd: number): boolean {
  return lockOn(fd, RESERVED_LOCK) === "exclusive" && lockOn(fd, FIRST_BYTE) === undefined &&
    readAt(fd, 0, HEADER.length).every((byte) => byte === 0);
}
