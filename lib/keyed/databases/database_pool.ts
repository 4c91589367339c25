import { existsSync, mkdirSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { CellError, MINUTE, toCellError } from "../../base/mod.ts";
import { KEYS_FOLDER } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { fileNameOf, isHashed, LABEL_SUFFIX } from "../files/mod.ts";
import { keyText } from "../turns/mod.ts";
import { KeyFile } from "./key_file.ts";

/** The maximum number of databases that stay open, unless running calls use more. */
export const OPEN_MAX = 1024;
/** With more open databases than this, each drops its page cache after a use. That saves 100 KiB even for a tiny one. */
const CACHED_MAX = 64;
/** Databases are closed in groups of this size, whose syncs share a flush of the drive. */
const CLOSED_AT_ONCE = 16;
/** While this many are being closed in the background, a further one is closed at once, which blocks. */
export const CLOSING_MAX = 256;
/** A database is closed after one to two of these without a use. */
const IDLE_MS = MINUTE;

/** The options of a `DatabasePool`. */
export interface PoolOptions {
  /** The service's data folder. */
  readonly folder: string;
  /** See `KeyFile`. */
  readonly syncsCommits: boolean;
  readonly log: (line: string) => void;
}

/** Keeps the recently used databases of a service open. */
export class DatabasePool {
  readonly #folder: string;
  readonly #files = new Map<string, KeyFile>();
  /** The keys whose databases no run uses, least recently used first, each with the time of that use. */
  readonly #idle = new Map<string, number>();
  readonly #closing = new Set<Promise<void>>();
  readonly #timer = setInterval(() => this.#retire(Infinity, performance.now() - IDLE_MS), IDLE_MS).unref();

  constructor(private readonly options: PoolOptions) {
    this.#folder = join(options.folder, KEYS_FOLDER);
  }

  /** Returns a key's database, which stays open until `release`. `prepare` runs after it has been opened. */
  acquire(key: string, prepare: (file: KeyFile) => void): KeyFile {
    let file = this.#files.get(key);
    if (file === undefined || file.isClosed) this.#files.set(key, file = this.#open(key, prepare));
    else file.warmUp();
    this.#idle.delete(key);
    file.users++;
    return file;
  }

  release(key: string, file: KeyFile): void {
    if (--file.users > 0 || file.isClosed) return;
    this.#idle.set(key, performance.now());
    if (this.#idle.size > CACHED_MAX) file.database.run("PRAGMA shrink_memory");
    if (this.#idle.size > OPEN_MAX) this.#retire(CLOSED_AT_ONCE, Infinity);
  }

  /** Closes a key's database at once, even if a stream uses it. */
  close(key: string): void {
    this.#files.get(key)?.close();
    this.#files.delete(key);
    this.#idle.delete(key);
  }

  /** Closes the databases that no run uses. */
  async closeAll(): Promise<void> {
    clearInterval(this.#timer);
    do {
      this.#retire(CLOSING_MAX - this.#closing.size, Infinity);
      await Promise.all(this.#closing);
    } while (this.#idle.size > 0);
  }

  #open(key: string, prepare: (file: KeyFile) => void): KeyFile {
    const name = fileNameOf(key);
    const path = join(this.#folder, name);
    let file: KeyFile | undefined;
    try {
      if (this.#files.size === 0) mkdirSync(this.#folder, { recursive: true });
      if (isHashed(name) && !existsSync(path + LABEL_SUFFIX)) replaceFile(path + LABEL_SUFFIX, JSON.stringify(key));
      prepare(file = new KeyFile(path, this.options.syncsCommits));
      return file;
    } catch (error) {
      file?.close();
      if (error instanceof CellError) throw error;
      const message = `opening the database of the key ${keyText(key)}, ${path}: ${(error as Error).message}`;
      throw new CellError("INTERNAL", message, { cause: error });
    }
  }

  /** Begins to close up to `count` databases that were last used before a time. */
  #retire(count: number, beforeMs: number): void {
    let folderSync: Promise<void> | undefined;
    const syncFolder = (): Promise<void> => folderSync ??= this.#syncFolder();
    for (const [key, usedMs] of this.#idle) {
      if (count-- <= 0 || usedMs >= beforeMs) break;
      const mustBlock = this.#closing.size >= CLOSING_MAX;
      if (mustBlock && this.#idle.size <= OPEN_MAX) break;
      this.#idle.delete(key);
      const closing = this.#closeIdle(key, mustBlock ? undefined : syncFolder);
      if (!mustBlock) this.#closing.add(closing);
      void closing.then(() => this.#closing.delete(closing));
    }
  }

  async #closeIdle(key: string, syncFolder: (() => Promise<void>) | undefined): Promise<void> {
    const file = this.#files.get(key)!;
    try {
      try {
        if (syncFolder === undefined) file.close();
        else await file.retire(syncFolder);
      } catch {
        // An unfinished query prevents the checkpoint. SQLite's own close copes with that, and keeps a log that it cannot merge.
        if (file.users === 0 && !this.#idle.has(key)) file.close();
      }
    } catch (error) {
      this.options.log(`warn: closing the database of the key ${keyText(key)}: ${toCellError(error).message}`);
    }
    if (file.isClosed && this.#files.get(key) === file) this.#files.delete(key);
  }

  /** A log must have a durable name before its database depends on it. It begins after the current group has been chosen. */
  async #syncFolder(): Promise<void> {
    await using folder = await open(this.#folder, "r");
    await folder.sync();
  }
}
