import {
  chmodSync,
  closeSync,
  constants,
  copyFileSync,
  fchmodSync,
  ftruncateSync,
  futimesSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  type Stats,
  symlinkSync,
  writeSync,
} from "node:fs";
import { open } from "node:fs/promises";
import { dirname, join } from "node:path";
import { errorCode, MalformedError, SECOND } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { syncPath } from "../../host/sys/mod.ts";
import type { Change } from "./change.ts";

const { O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;
/** The permissions that every file gets, so that a later change can open it. */
const OWNER_READS_AND_WRITES = 0o600;
/** The number of files that are synced concurrently, so that they share a flush of the drive. */
const SYNCS_AT_ONCE = 16;

/** Applies changes to a folder that no program is using. It follows no link, so no change reaches a file outside of the folder. */
export class FolderWriter implements Disposable {
  readonly #unsynced = new Set<string>();
  /**
   * The modification time of each file in this batch. It is applied when the file is closed, because each write changes
   * it.
   */
  readonly #modifiedMs = new Map<string, number>();
  #open: { readonly path: string; readonly fd: number } | undefined;

  constructor(private readonly folder: string) {}

  /** Applies a change. Throws file system errors, and MalformedError for a "write" that no "file" change preceded. */
  apply(change: Change): void {
    const { path } = change;
    if (change.kind === "write") {
      if (!this.#modifiedMs.has(path)) {
        throw new MalformedError(`a write to ${JSON.stringify(path)} comes before its file`);
      }
      const [fd, { bytes, offset }] = [this.#file(path), change];
      for (let at = 0; at < bytes.length;) at += writeSync(fd, bytes, at, bytes.length - at, offset + at);
    } else if (change.kind === "file") {
      const fd = this.#file(path);
      ftruncateSync(fd, change.size);
      fchmodSync(fd, change.mode | OWNER_READS_AND_WRITES);
      this.#modifiedMs.set(path, change.modifiedMs);
    } else {
      this.#close();
      if (change.kind === "folder") return this.#makeFolder(path);
      if (change.kind === "link") this.#makeFolder(dirname(path));
      if (this.#isFolder(dirname(path))) this.#remove(path);
      if (change.kind === "link") symlinkSync(change.target, join(this.folder, path));
    }
  }

  /** Closes the open file and resets the batch's state. Call it after each batch. */
  endBatch(): void {
    this.#close();
    this.#modifiedMs.clear();
  }

  /** Makes the next `sync` cover files, folders and links that this writer has not written. */
  markUnsynced(entries: Iterable<Pick<Change, "kind" | "path">>): void {
    for (const { kind, path } of entries) {
      this.#unsynced.add(dirname(path));
      if (kind === "file") this.#unsynced.add(path);
    }
  }

  /** Makes all changes so far durable. */
  async sync(): Promise<void> {
    this.#close();
    while (this.#unsynced.size > 0) {
      await Promise.all(this.#unsynced.values().take(SYNCS_AT_ONCE).toArray().map((path) => this.#sync(path)));
    }
  }

  [Symbol.dispose](): void {
    this.endBatch();
  }

  async #sync(path: string): Promise<void> {
    // The data folder may be a link, which `join` with "." would name instead of its target.
    await using file = await open(`${this.folder}/${path}`, O_RDONLY | O_NOFOLLOW | O_NONBLOCK).catch(
      (error: unknown) => {
        // Skip a path that a later change has removed or replaced.
        if (["ENOENT", "ENOTDIR", "ELOOP"].includes(String(errorCode(error)))) return undefined;
        throw error;
      },
    );
    await file?.sync();
    this.#unsynced.delete(path);
  }

  #file(path: string): number {
    if (this.#open?.path === path) return this.#open.fd;
    this.#close();
    this.#makeFolder(dirname(path));
    const found = this.#writable(path);
    if (!found?.isFile()) this.#remove(path);
    else if (found.nlink > 1) this.#separate(path);
    this.#open = {
      path,
      fd: openSync(join(this.folder, path), O_WRONLY | O_CREAT | O_NOFOLLOW, OWNER_READS_AND_WRITES),
    };
    this.#unsynced.add(path);
    return this.#open.fd;
  }

  /**
   * Replaces a hard link with a copy. The service may have made links on this node, and a change must affect only one
   * name.
   */
  #separate(path: string): void {
    const draft = join(this.folder, `.draft${HERE_SUFFIX}`);
    rmSync(draft, { recursive: true, force: true });
    copyFileSync(join(this.folder, path), draft, constants.COPYFILE_FICLONE);
    syncPath(draft);
    renameSync(draft, join(this.folder, path));
    this.#unsynced.add(dirname(path));
  }

  #close(): void {
    if (this.#open === undefined) return;
    const { fd, path } = this.#open;
    this.#open = undefined;
    const seconds = (this.#modifiedMs.get(path) ?? Date.now()) / SECOND;
    try {
      futimesSync(fd, seconds, seconds);
    } finally {
      closeSync(fd);
    }
  }

  #isFolder(path: string): boolean {
    if (path === ".") return true;
    return this.#isFolder(dirname(path)) &&
      this.#writable(path)?.isDirectory() === true;
  }

  /**
   * Returns a path's status, and makes the path writable. The service may have made it read-only while it ran on this
   * node.
   */
  #writable(path: string): Stats | undefined {
    const found = lstatSync(join(this.folder, path), { throwIfNoEntry: false });
    const needed = found?.isDirectory() ? 0o700 : found?.isFile() ? OWNER_READS_AND_WRITES : 0;
    if (found !== undefined && (found.mode & needed) !== needed) {
      chmodSync(join(this.folder, path), found.mode | needed);
    }
    return found;
  }

  #makeFolder(path: string): void {
    if (this.#isFolder(path)) return;
    this.#makeFolder(dirname(path));
    this.#remove(path);
    mkdirSync(join(this.folder, path), 0o700);
  }

  #remove(path: string): void {
    for (const name of this.#writable(path)?.isDirectory() ? readdirSync(join(this.folder, path)) : []) {
      this.#remove(join(path, name));
    }
    rmSync(join(this.folder, path), { recursive: true, force: true });
    this.#unsynced.add(dirname(path));
  }
}
