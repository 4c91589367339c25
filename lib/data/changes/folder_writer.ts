import { constants, fchmodSync, ftruncateSync, mkdirSync, openSync, renameSync, symlinkSync } from "node:fs";
import { open } from "node:fs/promises";
import { errorCode, MalformedError, MIB, periodicYield } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { folderOf, joinPath, MILLISECOND_NS, setOpenFileTime, systemPath } from "../../host/sys/file_events/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";
import { PagedMap, PagedSet } from "../paged/mod.ts";
import { afterLease } from "./after_lease.ts";
import type { Change } from "./change.ts";
import {
  copyWithAttributes,
  linkOrCopy,
  makeWritable,
  readableMode,
  removeTreeSync,
  setAttributes,
  statusOf,
} from "./disk_entries.ts";
import { writeWithHoles } from "./sparse_files.ts";
import { syncPaths } from "./sync_paths.ts";

const { O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_RDWR } = constants;
/** A large file is flushed in parts of this size. One flush of all of it would delay every other sync of that disk. */
const FLUSH_BYTES = 32 * MIB;

/** Applies changes to a folder that no program is using. It follows no link, so no change reaches a file outside of the folder. */
export class FolderWriter implements Disposable {
  readonly #unsynced = new PagedSet();
  /** The files of this batch. Each gets its mode and its time when it is closed, because writing changes both. */
  readonly #files = new PagedMap<readonly [mode: number, modifiedMs: number]>();
  /** The open file, with its size and mode on the disk. A batch may write many files, so no call repeats these. */
  #open: { readonly path: string; readonly fd: number; size: number; readonly mode: number | undefined } | undefined;
  /** The folders that this batch has found, until it removes one of them. */
  readonly #folders = new Set<string>();
  #unflushedBytes = 0;
  /** The running flush, or a failed one, because the kernel reports a failed write only to one sync. */
  #flush: Promise<PromiseSettledResult<void>[]> | undefined;

  constructor(private readonly folder: string) {}

  /**
   * Applies a change, which must end before the next begins. Throws file system errors, and MalformedError for a "write"
   * that no "file" change preceded.
   */
  async apply(change: Change): Promise<void> {
    const { path } = change;
    if ("bytes" in change) {
      if (!this.#files.has(path)) {
        throw new MalformedError(`a write to ${JSON.stringify(path)} comes before its file`);
      }
      writeWithHoles(await this.#file(path), change.bytes, change.offset);
      if ((this.#unflushedBytes += change.bytes.length) >= FLUSH_BYTES) {
        this.#flush ??= Promise.allSettled([this.#flushFile(path)]);
      }
    } else if (change.kind === "file") {
      this.#files.set(path, [change.mode, change.modifiedMs]);
      const fd = await this.#file(path);
      if (this.#open!.size !== change.size) ftruncateSync(fd, this.#open!.size = change.size);
    } else if (change.kind === "attributes" && this.#keepsOpenMode(change)) this.#close(change.attributes.modifiedNs);
    else {
      this.#close();
      if ("from" in change) return await this.#addName(change);
      if (change.kind === "attributes") return this.#setAttributes(change);
      if (change.kind === "folder") return this.#makeFolder(path);
      if (change.kind === "link") this.#makeFolder(folderOf(path));
      if (this.#isFolder(folderOf(path))) this.#remove(path);
      if (change.kind === "link") symlinkSync(systemPath(change.target), systemPath(this.#at(path)));
    }
  }

  /** Closes the open file and resets the batch's state. Call it after each batch. */
  endBatch(): void {
    this.#close();
    this.#files.clear();
    this.#folders.clear();
  }

  /** Makes the next `sync` cover files, folders and links that this writer has not written. */
  async markUnsynced(entries: Iterable<Pick<Change, "kind" | "path">>): Promise<void> {
    const step = periodicYield();
    for (const { kind, path } of entries) {
      this.#unsynced.add(folderOf(path));
      if (kind === "file") this.#unsynced.add(path);
      await step();
    }
  }

  /** Makes all changes so far durable. */
  async sync(): Promise<void> {
    this.#close();
    const [flushed] = await this.#flush ?? [];
    if (flushed?.status === "rejected") throw flushed.reason;
    this.#unflushedBytes = 0;
    await syncPaths(this.folder, this.#unsynced, (path) => this.#sync(path));
    this.#unsynced.clear();
  }

  [Symbol.dispose](): void {
    this.endBatch();
  }

  async #flushFile(path: string): Promise<void> {
    this.#unflushedBytes = 0;
    await this.#sync(path);
    this.#flush = undefined;
  }

  async #sync(path: string): Promise<void> {
    // The data folder may be a link, which `join` with "." would name instead of its target.
    await using file = await open(systemPath(`${this.folder}/${path}`), O_RDONLY | O_NOFOLLOW | O_NONBLOCK).catch(
      (error: unknown) => {
        // Skip a path that a later change has removed or replaced.
        if (["ENOENT", "ENOTDIR", "ELOOP"].includes(String(errorCode(error)))) return undefined;
        throw error;
      },
    );
    await file?.sync();
  }

  async #file(path: string): Promise<number> {
    if (this.#open?.path === path) return this.#open.fd;
    this.#close();
    this.#makeFolder(folderOf(path));
    const found = statusOf(this.#at(path));
    if (found?.isFile()) {
      if (found.nlink > 1) await this.#separate(path);
      makeWritable(this.#at(path), found);
    } else this.#remove(path);
    // A file server that shares the folder may have a lease on the file, for which a blocking open waits up to 45 s.
    const flags = O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK;
    const fd = await afterLease(() => openSync(systemPath(this.#at(path)), flags, 0o600));
    const mode = found?.isFile() ? Number(found.mode) & 0o7777 : undefined;
    // `makeWritable` has changed any other mode, and a write may clear the special bits.
    const isKept = mode !== undefined && (mode & 0o7600) === 0o600;
    this.#open = { path, fd, size: found?.isFile() ? Number(found.size) : 0, mode: isKept ? mode : undefined };
    this.#unsynced.add(path);
    return this.#open.fd;
  }

  /** Replaces a hard link with a copy, because a change of contents affects only one name. */
  async #separate(path: string): Promise<void> {
    const draft = joinPath(folderOf(path), `.draft${HERE_SUFFIX}`);
    this.#remove(draft);
    await copyWithAttributes(this.#at(path), this.#at(draft));
    await this.#sync(draft);
    renameSync(systemPath(this.#at(draft)), systemPath(this.#at(path)));
  }

  /** Whether a change sets only the time of the open file. The last change of each written file does. */
  #keepsOpenMode({ path, attributes }: Extract<Change, { kind: "attributes" }>): boolean {
    return this.#open?.path === path && this.#files.get(path)![0] === attributes.mode;
  }

  /** Closes the open file. Without `modifiedNs`, it gets the time of its "file" change. */
  #close(modifiedNs?: bigint): void {
    if (this.#open === undefined) return;
    const { fd, path, mode: before } = this.#open;
    this.#open = undefined;
    const [mode, modifiedMs] = this.#files.get(path)!;
    using _ = ownedFile(fd);
    if (before !== mode) fchmodSync(fd, readableMode(mode, false));
    setOpenFileTime(fd, modifiedNs ?? BigInt(Math.floor(modifiedMs)) * MILLISECOND_NS);
  }

  async #addName({ kind, path, from }: Extract<Change, { from: string }>): Promise<void> {
    this.#unsynced.add(folderOf(from)).add(folderOf(path));
    // The source is missing in the replay of a rename that was done before the crash.
    if (!this.#isFolder(folderOf(from)) || !statusOf(this.#at(from))?.isFile()) return;
    this.#makeFolder(folderOf(path));
    this.#remove(path);
    if (kind === "hardlink" || this.#unsynced.has(from)) this.#unsynced.add(path);
    if (kind === "hardlink") await linkOrCopy(this.#at(from), this.#at(path));
    else await this.#rename(from, path);
  }

  async #rename(from: string, to: string): Promise<void> {
    this.#prepareParent(from);
    try {
      renameSync(systemPath(this.#at(from)), systemPath(this.#at(to)));
    } catch (error) {
      // This node may have a further disk mounted within the folder.
      if (errorCode(error) !== "EXDEV") throw error;
      await copyWithAttributes(this.#at(from), this.#at(to));
      for (let path = to; path !== "."; path = folderOf(path)) await this.#sync(path);
      await this.#sync(".");
      this.#remove(from);
    }
  }

  #setAttributes({ path, attributes }: Extract<Change, { kind: "attributes" }>): void {
    // The entry is missing in a replay if a later change has removed it.
    const found = this.#isFolder(folderOf(path)) ? statusOf(this.#at(path)) : undefined;
    if (found === undefined || !setAttributes(this.#at(path), found, attributes)) return;
    this.#unsynced.add(found.isSymbolicLink() ? folderOf(path) : path);
  }

  #isFolder(path: string): boolean {
    if (path === "." || this.#folders.has(path)) return true;
    const found = this.#isFolder(folderOf(path)) ? statusOf(this.#at(path)) : undefined;
    if (!found?.isDirectory()) return false;
    // The service may have made the folder unreadable while it ran on this node.
    if (readableMode(Number(found.mode), true) !== Number(found.mode)) makeWritable(this.#at(path), found);
    this.#folders.add(path);
    return true;
  }

  #makeFolder(path: string): void {
    if (this.#isFolder(path)) return;
    this.#makeFolder(folderOf(path));
    this.#remove(path);
    mkdirSync(systemPath(this.#at(path)), 0o700);
  }

  #remove(path: string): void {
    this.#prepareParent(path);
    if (this.#folders.has(path)) this.#folders.clear();
    removeTreeSync(this.#at(path));
  }

  /** Prepares for a name to be added or removed. The folder's own "attributes" change restores its mode. */
  #prepareParent(path: string): void {
    const parent = folderOf(path);
    if (parent !== ".") makeWritable(this.#at(parent), statusOf(this.#at(parent))!);
    this.#unsynced.add(parent);
  }

  #at(path: string): string {
    return joinPath(this.folder, path);
  }
}
