import { lstatSync } from "node:fs";
import { CellError, errorCode, orElse, toCellError } from "../../base/mod.ts";
import { folderEntries, IN, Inotify, systemPath } from "../../host/sys/file_events/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";
import type { MappableFiles } from "./mappable_files.ts";
import { CACHE_TAG, databaseOf, type PathFilter } from "./path_filter.ts";

/** A synthetic event mask for a path that was found by listing a folder. */
export const FOUND = 0x1_0000;

/** A folder's descriptor, and a path that leads to it. */
export interface OpenFolder {
  readonly fd: number;
  readonly location: string;
}

/** Whether an error means that a path is missing, or is now a different kind of file. */
export function isGone(error: unknown): boolean {
  const code = error instanceof CellError ? (error.data as { errno?: string } | undefined)?.errno : errorCode(error);
  return code === "ENOENT" || code === "ENOTDIR" || code === "ELOOP";
}

/**
 * Watches a folder recursively. Paths are relative, and the root is "". A new folder is first watched and then listed.
 */
export class FolderWatch implements Disposable {
  /** The folders that cannot be watched, each with the reason. */
  readonly unwatched = new Map<string, string>();
  readonly #inotify = new Inotify();
  readonly #folders = new Map<number, string>();
  readonly #unlisted = new Set([""]);
  #listing: Generator<void, void, void> | undefined;
  #reportsFiles = true;

  constructor(
    private readonly root: string,
    public filter: PathFilter,
    private readonly open: (path: string) => OpenFolder,
    private readonly onEvent: (path: string, mask: number, cookie: number) => void,
    private readonly mappable: MappableFiles | undefined,
  ) {}

  /** The descriptor that is readable while an event is pending. */
  get fd(): number {
    return this.#inotify.fd;
  }

  /** Delivers the pending events. Events in new folders are complete only once `listNext` returns false. */
  drain(): void {
    this.#inotify.drain(this.#dispatch);
  }

  /** Takes one short step in listing the new folders. False if none is left. */
  listNext(): boolean {
    if (this.#listing === undefined && this.#unlisted.size === 0) return false;
    if ((this.#listing ??= this.#listAll()).next().done) this.#listing = undefined;
    return true;
  }

  /** Watches all new folders at once, without reporting the files that are in them. */
  watchAll(): void {
    this.#reportsFiles = false;
    while (this.listNext());
    this.#reportsFiles = true;
  }

  /** Queues a folder to be listed again, as if it were new. */
  listAgain(path: string): void {
    this.#unlisted.add(path);
  }

  [Symbol.dispose](): void {
    this.#listing?.return();
    this.#unlisted.clear();
    this.#inotify[Symbol.dispose]();
  }

  readonly #dispatch = (watch: number, mask: number, name: string, cookie: number): void => {
    if (mask & IN.OVERFLOW) {
      this.#folders.clear();
      this.#unlisted.add("");
      return this.onEvent("", mask, 0);
    }
    const folder = this.#folders.get(watch);
    if (mask & IN.IGNORED) this.#folders.delete(watch);
    if (folder === undefined || name === "") return;
    if (name === CACHE_TAG) {
      this.#unlisted.add(folder);
      if (folder !== "") this.onEvent(folder, IN.ATTRIB | IN.ISDIR, 0);
    }
    this.#report(folder, name, mask, cookie);
  };

  #report(folder: string, name: string, mask: number, cookie: number): void {
    const path = folder === "" ? name : `${folder}/${name}`;
    const isFolder = (mask & IN.ISDIR) !== 0;
    if (isFolder ? this.filter.ignores(path, true) : this.#ignoresFile(path)) return;
    if (isFolder && mask & IN.MOVED_FROM) this.#forget(path);
    if (isFolder && (mask & (IN.CREATE | IN.MOVED_TO | FOUND) || this.unwatched.has(path))) this.#unlisted.add(path);
    this.onEvent(path, mask, cookie);
  }

  /**
   * Whether a file is excluded. A database's log follows the database, whatever the patterns say of the log's own name.
   */
  #ignoresFile(path: string): boolean {
    const database = databaseOf(path);
    if (!this.filter.ignores(database ?? path, false)) return false;
    return database === undefined || this.filter.ignores(path, false) ||
      orElse(() => lstatSync(systemPath(`${this.root}/${database}`)).isFile(), false);
  }

  #forget(top: string): void {
    for (const [watch, path] of this.#folders) {
      if (path !== top && !path.startsWith(`${top}/`)) continue;
      this.#inotify.remove(watch);
      this.#folders.delete(watch);
    }
  }

  *#listAll(): Generator<void, void, void> {
    for (const path of this.#unlisted) {
      this.#unlisted.delete(path);
      this.unwatched.delete(path);
      try {
        yield* this.#list(path);
      } catch (error) {
        if (path === "" || !isGone(error)) this.unwatched.set(path, toCellError(error).message);
      }
      yield;
    }
  }

  *#list(path: string): Generator<void, void, void> {
    const { fd, location } = this.open(path);
    using _ = ownedFile(fd);
    try {
      this.#folders.set(this.#inotify.add(location), path);
    } catch (error) {
      if (isGone(error)) throw error;
      this.unwatched.set(path, toCellError(error).message);
    }
    this.mappable?.addFolder(path, location);
    this.filter.readTag(path, location);
    for (const entry of folderEntries(fd)) {
      const isFolder = entry.isFolder ??
        orElse(() => lstatSync(systemPath(`${location}/${entry.name}`)).isDirectory(), false);
      if (!isFolder && !this.#reportsFiles) continue;
      this.#report(path, entry.name, isFolder ? FOUND | IN.ISDIR : FOUND, 0);
      yield;
    }
  }
}
