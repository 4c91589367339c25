import { closeSync, linkSync, type Stats, unlinkSync } from "node:fs";
import { lockOn } from "../../host/sys/file_events/mod.ts";
import type { ConfinedFolder } from "./confined_folder.ts";
import { DATABASE_LOCK } from "./database_file.ts";

/**
 * The log of a database that Cell has switched to WAL. The program knows nothing of it. If the program renames or deletes the database
 * without closing it first, the same has to happen to the log. The methods throw like the file system.
 */
export class OrphanedLog {
  #seen: Stats | undefined;

  constructor(private readonly folder: ConfinedFolder, private readonly path: string) {}

  /** To be called after writes, while the database has its name. */
  observe(): void {
    this.#seen = this.folder.stat(`${this.path}-wal`);
  }

  /** SQLite would apply the log to the next file of this name. It stays if it has changed or that file is in use: it may be a new one. */
  remove(): void {
    const [{ folder, path }, seen] = [this, this.#seen];
    const fd = folder.openFile(path);
    try {
      const log = folder.stat(`${path}-wal`);
      if (seen === undefined || log?.ino !== seen.ino || log.ctimeMs !== seen.ctimeMs) return;
      if (fd !== undefined && lockOn(fd, DATABASE_LOCK) !== undefined) return;
      for (const suffix of ["-wal", "-shm"]) folder.at(path + suffix, unlinkSync);
    } finally {
      if (fd !== undefined) closeSync(fd);
    }
  }

  /** Does nothing if the old name is in use again, or the database was written under the new one. Never replaces another log. */
  moveTo(target: string): void {
    const { folder, path } = this;
    const [log, database] = [folder.stat(`${path}-wal`), folder.stat(target)];
    if (!log?.isFile() || !database?.isFile() || database.mtimeMs > log.mtimeMs || folder.stat(path)) return;
    for (const suffix of ["-wal", "-shm"]) {
      folder.at(path + suffix, (from) => folder.at(target + suffix, (to) => (linkSync(from, to), unlinkSync(from))));
    }
  }
}
