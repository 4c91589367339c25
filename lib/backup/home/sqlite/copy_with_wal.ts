import { Database } from "bun:sqlite";
import { existsSync, rmSync } from "node:fs";
import { copyOpenFile, openWithin } from "../open_within_folder.ts";

/**
 * Copies a SQLite database that another process has open in WAL mode, with its log. A read transaction keeps the log
 * from being reset, and does not block writers. Returns false if the database is not open in WAL mode or cannot be
 * read.
 */
export function copyWithWal(source: string, target: string, within: string): boolean {
  if (!existsSync(`${source}-shm`)) return false;
  let reader: Database | undefined;
  try {
    // Keep the database and its log open until both are copied: closing a file releases this process's SQLite locks on
    // it.
    using database = openWithin(source, within);
    reader = new Database(source, { readonly: true });
    reader.run("BEGIN");
    reader.query("SELECT 1 FROM sqlite_schema").all();
    using log = openWithin(`${source}-wal`, within);
    copyOpenFile(database, target);
    copyOpenFile(log, `${target}-wal`);
    return true;
  } catch {
    rmSync(`${target}-wal`, { force: true });
    return false;
  } finally {
    reader?.close();
  }
}
