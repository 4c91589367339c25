import { openSync, readSync, statSync } from "node:fs";
import { orElse } from "../../base/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";

/** Matches the usual names of SQLite databases. */
export const DATABASE_NAME: RegExp = /\.(?:db|sqlite3?)$/i;
/** The offset of the header's two bytes that are 2 in WAL mode, and 1 otherwise. */
export const JOURNAL_MODE_OFFSET = 18;
const SQLITE_MAGIC = "SQLite format 3\0";

/** Whether `path` is a readable file that begins as a SQLite database, whatever its name. */
export function hasSqliteHeader(path: string): boolean {
  return headerOf(path).startsWith(SQLITE_MAGIC);
}

/** Whether `path` is a SQLite database in WAL mode. */
export function isInWalMode(path: string): boolean {
  const header = headerOf(path);
  return header.startsWith(SQLITE_MAGIC) && header.charCodeAt(JOURNAL_MODE_OFFSET) === 2;
}

function headerOf(path: string): string {
  return orElse(() => {
    if (!statSync(path).isFile()) return "";
    using file = ownedFile(openSync(path, "r"));
    const head = Buffer.alloc(JOURNAL_MODE_OFFSET + 1);
    return head.toString("latin1", 0, readSync(file.fd, head));
  }, "");
}
