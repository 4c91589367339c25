import { closeSync, linkSync, type Stats, unlinkSync } from "node:fs";
import { lockOn, tryLeaseShared } from "../../host/sys/file_events/mod.ts";
import type { ConfinedFolder } from "./confined_folder.ts";
import { DATABASE_LOCK } from "./database_file.ts";

const SUFFIXES = ["-wal", "-shm"];

/**
 * The log of a database that Cell has switched to WAL. The program knows nothing of it. If the program renames or deletes the database
 * without closing it first, the same has to happen to the log. The methods throw like the file system.
 */
export class OrphanedLog {
  #seenLog: Stats | undefined;
  #seenDatabase: Stats | undefined;

  constructor(private readonly folder: ConfinedFolder, private readonly path: string) {}

  /** To be called after writes, while the database has its name. */
  observe(): void {
    this.#seenLog = this.folder.stat(`${this.path}-wal`);
    this.#seenDatabase = this.folder.stat(this.path);
  }

  /** SQLite would apply the log to the next file of this name. */
  remove(): void {
    this.#ifOrphaned(() => {
      for (const suffix of SUFFIXES) this.folder.at(this.path + suffix, unlinkSync);
    });
  }

  /** Throws if the database was used under its new name already: the log then no longer fits it. */
  moveTo(target: string): void {
    const { folder, path } = this;
    this.#ifOrphaned((log) => {
      const [database, seen] = [folder.stat(target), this.#seenDatabase];
      if (seen === undefined || database?.ino !== seen.ino || database.mtimeMs > Math.max(log.mtimeMs, seen.mtimeMs)) {
        throw new Error("it has changed since");
      }
      // Unlike a rename, a link never replaces another log.
      for (const suffix of SUFFIXES) {
        folder.at(path + suffix, (from) => folder.at(target + suffix, (to) => (linkSync(from, to), unlinkSync(from))));
      }
    });
  }

  /** If another file has the name, a log that has changed or is in use may be that file's. The lease keeps connections out. */
  #ifOrphaned(work: (log: Stats) => void): void {
    const [{ folder, path }, seen] = [this, this.#seenLog];
    const log = folder.stat(`${path}-wal`);
    if (!log?.isFile() || log.size === 0) return;
    const fd = folder.openFile(path);
    if (fd === undefined) return work(log);
    try {
      const isUnused = tryLeaseShared(fd) || lockOn(fd, DATABASE_LOCK) === undefined;
      const now = isUnused ? folder.stat(`${path}-wal`) : undefined;
      if (seen !== undefined && now?.ino === seen.ino && now.ctimeMs === seen.ctimeMs) work(now);
    } finally {
      closeSync(fd);
    }
  }
}
