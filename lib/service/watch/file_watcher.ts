import { type FSWatcher, statSync, watch } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { errorCode, MS, orElse, SECOND } from "../../base/mod.ts";
import { watchLimitMessage } from "./watch_limit_message.ts";

/** Saving all files of an editor, or checking out a branch, is one change. */
const SETTLE_MS = 50 * MS;
/** Folders that tell of changes at once; files in further ones are looked at like all others. */
const FOLDERS_MAX = 256;
/** How often all files are looked at, unless that took more than a hundredth of the time. */
const POLL_MS = 1 * SECOND;
const POLL_SHARE_MAX = 0.01;

/**
 * Tells when one of a set of files changes, appears or goes. The set may be replaced at any time. A folder in the
 * set changes when it gains or loses an entry.
 *
 * The system tells of changes in a folder at once, but not reliably: a folder that was replaced, moved or away is another
 * one for it, shared folders of virtual machines and networks tell nothing, and there may be no watches left. So all files
 * are looked at every second as well, and folders are watched anew after each change.
 */
export class FileWatcher implements Disposable {
  readonly #onChange: () => void;
  readonly #log: (line: string) => void;
  readonly #watchers = new Map<string, FSWatcher>();
  /** What each file was when it was last looked at. */
  #seen = new Map<string, string>();
  #settling: Timer | undefined;
  #pollTimer: Timer | undefined;
  #hasToldLimit = false;

  /** `log` is told when the system has no watches left. Changes less than `settleMs` apart count as one. */
  constructor(onChange: () => void, log: (line: string) => void, private readonly settleMs: number = SETTLE_MS) {
    this.#onChange = onChange;
    this.#log = log;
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

  /** What a file was before is kept: a change since then is still to be told. */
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
        // Without a name anything may have changed.
        if (name === null || isNewEntry || this.#seen.has(join(folder, name))) this.#changed();
      });
      watcher.on("error", () => this.#closeFolder(folder));
      this.#watchers.set(folder, watcher);
    } catch (error) {
      // Looking at the files goes on. A folder that is not there, or not ours to read, is nothing to speak of.
      const limit = watchLimitMessage(errorCode(error));
      if (limit !== undefined && !this.#hasToldLimit) this.#log(limit);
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
      this.#onChange();
    }, this.settleMs);
  }
}

/** Differs when a file was written or replaced, as far as the file system keeps the time. */
export function fileState(file: string): string {
  const stats = orElse(() => statSync(file), undefined);
  return stats === undefined ? "away" : `${stats.dev} ${stats.ino} ${stats.size} ${stats.mtimeMs}`;
}
