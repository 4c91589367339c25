import { linkSync, type Stats, unlinkSync } from "node:fs";
import { lockOn, tryLeaseShared } from "../../host/sys/file_events/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";
import type { ConfinedFolder } from "./confined_folder.ts";
import { DATABASE_LOCK } from "./database_file.ts";

const SUFFIXES = ["-wal", "-shm"];

/**
 * Manages the log of a database that Cell has switched to WAL without the program's knowledge. If the program renames
 * or deletes the database without closing it, the log must be renamed or deleted too. The methods throw file system
 * errors.
 */
export class OrphanedLog {
  #seenLog: Stats | undefined;
  #seenDatabase: Stats | undefined;

  constructor(private readonly folder: ConfinedFolder, private readonly path: string) {}

  /** Records the status of the database and its log. Call it after writes, while the database still has its name. */
  observe(): void {
    this.#seenLog = this.folder.stat(`${this.path}-wal`);
    this.#seenDatabase = this.folder.stat(this.path);
  }

  /** Deletes the orphaned log, which SQLite would otherwise apply to the next file of this name. */
  remove(): void {
    this.#ifOrphaned(() => {
      for (const suffix of SUFFIXES) this.folder.at(this.path + suffix, unlinkSync);
    });
  }

  /**
   * Moves the log to the database's new name. Throws if the database was already used under that name, since the log
   * then no longer matches.
   */
  moveTo(target: string): void {
    const { folder, path } = this;
    this.#ifOrphaned((log) => {
      const database = folder.stat(target);
      const seen = this.#seenDatabase;
      if (seen === undefined || database?.ino !== seen.ino || database.mtimeMs > Math.max(log.mtimeMs, seen.mtimeMs)) {
        throw new Error("it has changed since");
      }
      // Unlike a rename, a link never replaces another log.
      for (const suffix of SUFFIXES) {
        folder.at(path + suffix, (from) => folder.at(target + suffix, (to) => (linkSync(from, to), unlinkSync(from))));
      }
    });
  }

  /**
   * Runs `work` if the log is orphaned. If another file has the database's name, a changed or open log may belong to
   * that file. A file lease keeps connections out meanwhile.
   */
  #ifOrphaned(work: (log: Stats) => void): void {
    const { folder, path } = this;
    const seen = this.#seenLog;
    const log = folder.stat(`${path}-wal`);
    if (!log?.isFile() || log.size === 0) return;
    const fd = folder.openFile(path);
    if (fd === undefined) return work(log);
    using _ = ownedFile(fd);
    const isUnused = tryLeaseShared(fd) || lockOn(fd, DATABASE_LOCK) === undefined;
    const now = isUnused ? folder.stat(`${path}-wal`) : undefined;
    if (seen !== undefined && now?.ino === seen.ino && now.ctimeMs === seen.ctimeMs) work(now);
  }
}
