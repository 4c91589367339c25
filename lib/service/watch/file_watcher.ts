import { type FSWatcher, statSync, watch } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { errorCode, MS, orElse, SECOND } from "../../base/mod.ts";
import { watchLimitMessage } from "./watch_limit_message.ts";

/** Changes within this time count as one, as when an editor saves all files or a branch is checked out. */
const SETTLE_MS = 50 * MS;
/** The maximum number of watched folders. Files in further folders are only polled. */
const FOLDERS_MAX = 256;
/** The interval for polling all files. It grows if polling would take more than 1 % of the time. */
const POLL_MS = 1 * SECOND;
const POLL_SHARE_MAX = 0.01;

/**
 * Reports when one of a set of files changes, appears or disappears. The set may be replaced at any time. A folder in
 * the set changes when it gains or loses an entry.
 *
 * The system's folder watches are immediate but unreliable: they miss a folder that was replaced, moved or absent, they
 * do not work on VM and network shares, and their number is limited. So all files are also polled every second, and the
 * watches are renewed after each change.
 */
export class FileWatcher implements Disposable {
  readonly #watchers = new Map<string, FSWatcher>();
  /** The `fileState` of each file at its last check. */
  #seen = new Map<string, string>();
  #settling: Timer | undefined;
  #pollTimer: Timer | undefined;
  #hasToldLimit = false;

  /** `log` is told when the system has no watches left. Changes less than `settleMs` apart count as one. */
  constructor(
    private readonly onChange: () => void,
    private readonly log: (line: string) => void,
    private readonly settleMs: number = SETTLE_MS,
  ) {
    this.#pollIn(POLL_MS);
  }

  /** Watches these files from now on, and no others. */
  watch(files: Iterable<string>): void {
    const before = this.#seen;
    this.#seen = new Map();
    this.#see(files, before);
  }

  /** Watches these files as well. */
  add(files: Iterable<string>): void {
    this.#see(files, this.#seen);
  }

  /** Stops watching the files that match. */
  drop(matches: (file: string) => boolean): void {
    this.watch([...this.#seen.keys()].filter((file) => !matches(file)));
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#settling);
    clearTimeout(this.#pollTimer);
    for (const folder of [...this.#watchers.keys()]) this.#closeFolder(folder);
  }

  /** Adds files to the set. A known file keeps its earlier state, so that a change since then is still reported. */
  #see(files: Iterable<string>, before: ReadonlyMap<string, string>): void {
    for (const file of files) {
      const path = resolve(file);
      this.#seen.set(path, before.get(path) ?? fileState(path));
    }
    const folders = new Set([...this.#seen.keys()].map((file) => dirname(file)));
    for (const folder of this.#watchers.keys()) if (!folders.has(folder)) this.#closeFolder(folder);
    for (const folder of folders) this.#watchFolder(folder);
  }

  #watchFolder(folder: string): void {
    if (this.#watchers.has(folder) || this.#watchers.size >= FOLDERS_MAX) return;
    try {
      const watcher = watch(folder, (event, name) => {
        const isNewEntry = event === "rename" && this.#seen.has(folder);
        // If the event has no file name, any file may have changed.
        if (name === null || isNewEntry || this.#seen.has(join(folder, name))) this.#changed();
      });
      watcher.on("error", () => this.#closeFolder(folder));
      this.#watchers.set(folder, watcher);
    } catch (error) {
      // Polling continues. A missing or unreadable folder is not worth a message.
      const limit = watchLimitMessage(errorCode(error));
      if (limit !== undefined && !this.#hasToldLimit) this.log(limit);
      this.#hasToldLimit ||= limit !== undefined;
    }
  }

  #closeFolder(folder: string): void {
    this.#watchers.get(folder)?.close();
    this.#watchers.delete(folder);
  }

  #pollIn(delayMs: number): void {
    this.#pollTimer = setTimeout(() => {
      const startedAt = performance.now();
      if ([...this.#seen].some(([file, state]) => fileState(file) !== state)) this.#changed();
      this.#pollIn(Math.max(POLL_MS, (performance.now() - startedAt) / POLL_SHARE_MAX));
    }, delayMs);
  }

  #changed(): void {
    clearTimeout(this.#settling);
    this.#settling = setTimeout(() => {
      for (const folder of [...this.#watchers.keys()]) this.#closeFolder(folder);
      const files = [...this.#seen.keys()];
      this.#see(files, new Map());
      this.onChange();
    }, this.settleMs);
  }
}

/** Returns a value that changes when a file is written or replaced, within the precision of its mtime. */
export function fileState(file: string): string {
  const stats = orElse(() => statSync(file), undefined);
  return stats === undefined ? "away" : `${stats.dev} ${stats.ino} ${stats.size} ${stats.mtimeMs}`;
}
