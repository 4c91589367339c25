import { Database } from "bun:sqlite";
import { close, closeSync, existsSync, fdatasync, fdatasyncSync, openSync, statSync } from "node:fs";
import { promisify } from "node:util";

/** With all databases open and busy, their logs take 1 GiB of disk. */
const LOG_PAGES_MAX = 256;

const syncData = promisify(fdatasync);
const closeFile = promisify(close);

/**
 * The open database of a key.
 *
 * - "fresh": SQLite neither syncs nor checkpoints. Commits only append to the log, which a power cut cannot damage.
 * - "warm": SQLite checkpoints by itself, with its own syncs.
 * - "merged": `retire` has written the log into the database, which is not synced yet. No commit may restart the log.
 */
export class KeyFile {
  readonly database: Database;
  /** The number of runs that use it now. */
  users = 0;
  isClosed = false;
  #state: "fresh" | "warm" | "merged" = "fresh";
  /** Counts the calls of `warmUp`, so that `retire` notices a use. */
  #uses = 0;
  /** Closing a descriptor would release SQLite's lock, so it stays open as long as the database. */
  #fd: number | undefined;

  /** `syncsCommits` is for a process without a gate, where nothing else makes a commit durable. */
  constructor(private readonly path: string, private readonly syncsCommits: boolean) {
    // A new file gets its first page without a rollback journal.
    const firstMode = existsSync(path) ? "" : "PRAGMA journal_mode = MEMORY;";
    this.database = new Database(path);
    try {
      this.database.run(
        `PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = OFF; ${firstMode}
        PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 0`,
      );
      if (syncsCommits) this.warmUp();
    } catch (error) {
      this.database.close(true);
      throw error;
    }
  }

  /** Prepares for further commits. Call it before each use but the first. */
  warmUp(): void {
    this.#uses++;
    if (this.#state === "warm" || this.database.inTransaction) return;
    if (this.#state === "merged") fdatasyncSync(this.#fd!);
    const level = this.syncsCommits ? "FULL" : "NORMAL";
    this.database.run(`PRAGMA synchronous = ${level}; PRAGMA wal_autocheckpoint = ${LOG_PAGES_MAX}`);
    this.#state = "warm";
  }

  /** Closes the database without blocking, unless it is used meanwhile. Throws the disk's errors, and then stays open. */
  async retire(syncFolder: () => Promise<void>): Promise<void> {
    const uses = this.#uses;
    const isInterrupted = (): boolean => this.#uses !== uses || this.isClosed;
    if (this.#state !== "merged" && !statSync(`${this.path}-wal`, { throwIfNoEntry: false })?.size) {
      return this.#release();
    }
    const logFd = openSync(`${this.path}-wal`, "r");
    try {
      await Promise.all([syncData(logFd), syncFolder()]);
      if (isInterrupted()) return;
      this.#fd ??= openSync(this.path, "r");
      this.#state = "merged";
      this.database.run("PRAGMA synchronous = OFF; PRAGMA wal_checkpoint(PASSIVE)");
      await syncData(this.#fd);
      if (!isInterrupted()) this.#release();
    } finally {
      // The last close of the deleted log frees its blocks, and may wait for the drive to discard them.
      await closeFile(logFd);
    }
  }

  /** Closes the database at once, with SQLite's own syncs. */
  close(): void {
    if (this.isClosed) return;
    if (this.database.inTransaction) this.database.run("ROLLBACK");
    this.warmUp();
    this.#release();
  }

  #release(): void {
    this.isClosed = true;
    // Statements that the service still holds would otherwise keep the file locked.
    Database.prototype.close.call(this.database, true);
    if (this.#fd !== undefined) closeSync(this.#fd);
  }
}
