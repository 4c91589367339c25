import { constants, lstatSync, openSync, type Stats } from "node:fs";
import { orElse, SECOND, setBounded, sum } from "../../base/mod.ts";
import { folderOf, IN, systemPath } from "../../host/sys/file_events/mod.ts";
import { FolderWatch, FOUND, type OpenFolder } from "./folder_watch.ts";
import { MappedWriteWatch } from "./mapped_write_watch.ts";
import { databaseOf, isKeyDatabase, PathFilter } from "./path_filter.ts";
import { UnsyncedPaths } from "./unsynced_paths.ts";

const CLOSED_FILES_MAX = 4096;
const RETRY_MS = 10 * SECOND;
/** The coarsest resolution of file times. */
const FILE_TIME_STEP_MS = 2 * SECOND;
const RENAME = IN.MOVED_FROM | IN.MOVED_TO;
const NAME_CHANGE = RENAME | IN.CREATE | IN.DELETE | FOUND;

/** Detects whether a program has written to its folder. */
export class WriteWatch implements Disposable {
  /** The changed paths, as of the last call of a method. */
  readonly unsynced: UnsyncedPaths = new UnsyncedPaths();
  /** The folder watch, or undefined if the system's limit of inotify instances is reached. */
  readonly #watch: FolderWatch | undefined;
  readonly #mappedWrites: MappedWriteWatch | undefined;
  /** The change time of files at their last close, if no write has followed. */
  readonly #closed = new Map<string, number>();
  readonly #began = { wallMs: Date.now(), monotonicMs: performance.now() };
  #hasChanged = false;
  #renames = 0;
  #journalCommits = 0;
  #retryAtMs = 0;

  /** `exclude` has patterns as in .gitignore. The interceptor of a program that `hasOpenFiles` reports its mappings. */
  constructor(private readonly folder: string, exclude: readonly string[], private readonly hasOpenFiles = false) {
    const filter = new PathFilter(exclude);
    this.#mappedWrites = hasOpenFiles ? undefined : new MappedWriteWatch(folder, (path) => filter.ignores(path, false));
    const onEvent = (path: string, mask: number): void => {
      if (mask & (RENAME | IN.OVERFLOW)) this.#renames++;
      if (mask & IN.CLOSE_WRITE && path.endsWith("-journal")) this.#journalCommits++;
      if (mask & NAME_CHANGE) this.unsynced.add(folderOf(path));
      if (!this.#counts(path, mask)) {
        // A log in a new folder may have been written before the folder was watched.
        if (mask & FOUND && path.endsWith("-wal")) this.unsynced.add(path);
        return;
      }
      this.#hasChanged = true;
      if (mask & IN.OVERFLOW) this.unsynced.addUnknown();
      else this.unsynced.add(path);
    };
    this.#watch = orElse(
      () => new FolderWatch(folder, filter, (path) => this.#open(path), onEvent, this.#mappedWrites?.files),
      undefined,
    );
    this.#watch?.watchAll();
    this.#hasChanged = false;
  }

  /** Whether anything was written, closed, renamed or removed since the last call. Always true while a folder cannot be watched. */
  hasChanged(): boolean {
    // This comes first, because a file that is closed meanwhile has only its event.
    for (const path of this.#mappedWrites?.takeChanged() ?? []) {
      this.#hasChanged = true;
      this.unsynced.add(path);
    }
    this.#readEvents();
    const hasChanged = this.#hasChanged;
    this.#hasChanged = false;
    return hasChanged;
  }

  /** Returns a number that grows whenever a file or folder is renamed. */
  countRenames(): number {
    this.#readEvents();
    return this.#renames;
  }

  /**
   * Returns how many transactions with a rollback journal the other methods have noticed since the last call, and the
   * size of the unsynced databases that have had such a journal. It counts none if their paths are not known.
   */
  takeJournalCommits(): { commits: number; databaseBytes: number } {
    const commits = this.#journalCommits;
    this.#journalCommits = 0;
    const journals = commits === 0 ? undefined : this.unsynced.list()?.filter((path) => path.endsWith("-journal"));
    if (journals === undefined) return { commits: 0, databaseBytes: 0 };
    return { commits, databaseBytes: sum(journals.map((path) => this.#stat(databaseOf(path) ?? path)?.size ?? 0)) };
  }

  [Symbol.dispose](): void {
    this.#mappedWrites?.[Symbol.dispose]();
    this.#watch?.[Symbol.dispose]();
  }

  #readEvents(): void {
    const watch = this.#watch;
    if (watch === undefined || watch.unwatched.size > 0) {
      this.#hasChanged = true;
      this.unsynced.addUnknown();
    }
    if (watch === undefined) return;
    if (watch.unwatched.size > 0 && performance.now() > this.#retryAtMs) {
      this.#retryAtMs = performance.now() + RETRY_MS;
      for (const path of watch.unwatched.keys()) watch.listAgain(path);
    }
    watch.drain();
    while (watch.listNext());
  }

  #counts(path: string, mask: number): boolean {
    const database = mask & IN.ISDIR || path.endsWith("-journal") ? undefined : databaseOf(path);
    if (database !== undefined) {
      // A read-only connection also creates, closes and removes the `-wal` and `-shm` files.
      if (mask & (IN.MODIFY | IN.MOVED_TO) && path.endsWith("-wal")) return true;
      if (isKeyDatabase(database) || this.#stat(database)?.isFile()) return false;
    }
    if (!(mask & IN.CLOSE_WRITE)) {
      this.#closed.delete(path);
      return true;
    }
    // SQLite opens a database for writing even to read it, so a close proves no write. A write through mmap causes no
    // event, but changes the ctime.
    const changedMs = this.#stat(path)?.ctimeMs ?? NaN;
    if (this.#closed.get(path) === changedMs) return false;
    // After a crash, PostgreSQL opens, syncs and closes each of its files. Each sync would wait for the previous close.
    if (this.hasOpenFiles && this.#isBeforeWatch(changedMs)) return false;
    setBounded(this.#closed, path, changedMs, CLOSED_FILES_MAX);
    return true;
  }

  /** Whether a file time is older than this watch, even if the clock was set back since. */
  #isBeforeWatch(timeMs: number): boolean {
    const { wallMs, monotonicMs } = this.#began;
    const watchedMs = performance.now() - monotonicMs;
    return timeMs + FILE_TIME_STEP_MS < Math.min(wallMs, Date.now() - watchedMs);
  }

  #stat(path: string): Stats | undefined {
    // Each commit deletes its rollback journal, and an exception costs more than the call.
    return orElse(() => lstatSync(systemPath(`${this.folder}/${path}`), { throwIfNoEntry: false }), undefined);
  }

  #open(path: string): OpenFolder {
    const location = `${this.folder}/${path || "."}`;
    return {
      location,
      fd: openSync(systemPath(location), constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW),
    };
  }
}
