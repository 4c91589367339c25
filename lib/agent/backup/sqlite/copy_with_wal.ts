import { Database } from "bun:sqlite";
import { existsSync, rmSync } from "node:fs";
import { copyOpenFile, openWithin } from "../open_within_folder.ts";

/**
 * Copies a SQLite database that others have open in WAL mode, with its log: as long as somebody reads, nothing that the log has is
 * thrown away, and writers go on. False when nobody has it open so, or it cannot be read.
 */
export function copyWithWal(source: string, target: string, within: string): boolean {
  if (!existsSync(`${source}-shm`)) return false;
  let reader: Database | undefined;
  try {
    // Both stay open until both are copied: closing a file gives up the locks that SQLite has on it in this process.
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
