import { fstatSync, readlinkSync } from "node:fs";
import { CellError, errorCode, MIB, SECOND, tolerating } from "../../base/mod.ts";
import { decodeName } from "../../host/sys/file_events/mod.ts";
import { isLinkIntoPackage } from "../../package/mod.ts";
import { type Change, isInnerPath, PLAIN_BLOCK_BYTES, type TableEntry } from "../changes/mod.ts";
import { databaseOf, SIDE_SUFFIXES } from "../watch/mod.ts";
import type { ChangeQueue } from "./change_queue.ts";
import { copyMarked } from "./copy_marked.ts";
import { isDatabase } from "./database_file.ts";
import { DatabaseImage } from "./database_image.ts";
import { FileReplaced } from "./file_access.ts";
import { type FileImage, FileTooLarge } from "./file_image.ts";
import { type GrowingFile, GrowthImage } from "./growing_file.ts";
import { MarkedImage } from "./marked_image.ts";
import { PAUSE, type Steps } from "./steps.ts";
import type { TrackedFile } from "./tracked_file.ts";
import type { TrackedFolder } from "./tracked_folder.ts";

/**
 * The number of bytes of a file that are copied in one synchronous step. It grows after each pass during which the
 * program changed the file faster than it was copied.
 */
const STEP_BYTES = MIB;
const STEP_BYTES_MAX = 8 * MIB;
const PASSES_MAX = 1000;
/** More changed pages than this are mostly being filled, so looking for their unchanged bytes would not pay. */
const PATCHED_PAGES_MAX = 16;
/**
 * How long deletions must pause before a database is removed from a copy, since they may be the start of `rm -r` of the
 * whole folder.
 */
const DELETION_PAUSE_MS = 50;

/** Computes, one path at a time, the changes that make a copy equal to the service's data folder. */
export class PathCopier {
  /** The open files whose growth was copied, and which the reader has to verify before its batch ends. */
  readonly unverified = new Map<string, GrowingFile>();
  /**
   * For each database image (its page hashes), the image's version when the copy was last equal to it, and the copy's
   * table entry at that time. Each change of a file creates a new entry, as does paging it out.
   */
  readonly #versions = new WeakMap<FileImage, { readonly entry: TableEntry | undefined; readonly version: number }>();
  /** Whether the copy has received only part of the current file's changes. */
  #isTorn = false;

  constructor(private readonly tracked: TrackedFolder, private readonly queue: ChangeQueue) {}

  /**
   * Queues the changes that bring one path up to date. Throws if the file becomes unreadable after part of the copy's
   * version was replaced. If the program replaces the file meanwhile, `onReplaced` returns the path to go on with.
   */
  *copy(path: string, onReplaced: () => string = () => path): Steps {
    let hadFile = this.#entry(path) !== undefined;
    while (isInnerPath(path) && !(yield* this.#attempt(path))) {
      yield;
      yield* this.tracked.catchUp();
      const next = onReplaced();
      hadFile ||= next !== path;
      path = next;
    }
    this.queue.isHeld = false;
    if (!this.#isTorn) return;
    if (hadFile) {
      throw new CellError("UNAVAILABLE", `copying ${JSON.stringify(path)}: the program began to overwrite it`);
    }
    this.#replace({ kind: "remove", path });
  }

  /** Tries once to copy a path. Returns false if the file was replaced meanwhile. */
  *#attempt(path: string): Steps<boolean> {
    const { tracked } = this;
    if (tracked.watch.unwatched.size > 0 && !tracked.hasProgramEnded) {
      if (tracked.watch.unwatched.keys().some((folder) => path.startsWith(`${folder}/`))) return true;
    }
    const file = tracked.files.get(path);
    try {
      const isKnownDatabase = file?.isDatabase && path.isWellFormed() && !tracked.watch.filter.ignores(path, false);
      yield* isKnownDatabase ? this.#copyFile(file) : this.#copyAnyKind(path);
    } catch (error) {
      if (error instanceof FileReplaced) {
        if (file !== undefined) tracked.forget(file);
        return false;
      }
      if (error instanceof FileTooLarge) tracked.report(tracked.track(path), "it is too large");
      else if (errorCode(error) === "EACCES") {
        tracked.report(tracked.track(path), "the agent has no permission to read it");
      } else throw error;
    }
    return true;
  }

  *#copyAnyKind(path: string): Steps {
    const { tracked } = this;
    const found = tracked.folder.stat(path);
    const entry = this.#entry(path);
    const file = tracked.files.get(path);
    if (tracked.watch.filter.ignores(path, found?.isDirectory() ?? entry?.kind === "folder")) return;
    if (entry?.kind === "folder" && !found?.isDirectory()) {
      tracked.folder.assertPresent();
      const { count } = this.queue;
      yield* this.queue.emptyIfLarge(path);
      // That has taken time, in which the program may have changed the path.
      if (this.queue.count > count) return yield* this.#copyAnyKind(path);
    }
    if (found?.isFile() && !this.#isSideFile(path)) {
      // The file's folder may be new, and not watched yet.
      if (file === undefined) yield* tracked.catchUp();
      tracked.noteInode(tracked.track(path), found.ino);
      yield* this.#copyFile(tracked.track(path));
    } else if (found?.isDirectory()) {
      if (entry?.kind !== "folder") this.#replace({ kind: "folder", path });
    } else if (found?.isSymbolicLink() && !tracked.folder.at(path, isLinkIntoPackage)) {
      const bytes = tracked.folder.at(
        path,
        (location) => tolerating(["EINVAL"], () => readlinkSync(location, "buffer")),
      );
      if (bytes === undefined) throw new FileReplaced();
      const target = decodeName(bytes);
      if (entry?.kind !== "link" || entry.target !== target) this.#replace({ kind: "link", path, target });
    } else {
      if (file !== undefined) tracked.forget(file);
      if (entry !== undefined) yield* this.#remove(entry);
    }
  }

  *#remove(entry: TableEntry): Steps {
    const { tracked } = this;
    if (entry.kind === "file" && entry.blockBytes !== PLAIN_BLOCK_BYTES) {
      for (const endMs = performance.now() + SECOND;; yield PAUSE) {
        tracked.drain();
        if (performance.now() > Math.min(endMs, tracked.deletedAtMs + DELETION_PAUSE_MS)) break;
      }
    }
    tracked.folder.assertPresent();
    this.#replace({ kind: "remove", path: entry.path });
  }

  *#copyFile(file: TrackedFile): Steps {
    file.users++;
    try {
      yield* this.#copyInPasses(file);
    } finally {
      file.users--;
    }
  }

  *#copyInPasses(file: TrackedFile): Steps {
    const { pause } = this.tracked;
    for (let pass = 1, beganAtMs = performance.now(); pass <= PASSES_MAX; pass++) {
      if (pass > 2 && file.gapControl) yield* file.gapControl.onInterrupted(performance.now() - beganAtMs);
      // Without a pause, a file that changes more often than it can be copied takes all passes, which last for minutes.
      const isPaused = pass > 2 && pause !== undefined && !file.isDatabase && !this.tracked.hasProgramEnded;
      this.queue.isProgramHeld ||= isPaused;
      const { writes } = file;
      const image = yield* this.#imageOf(file);
      if (image === undefined) return;
      if (image instanceof MarkedImage) {
        this.#isTorn = true;
        yield* copyMarked(file, image, this.queue);
        // A `write` has interrupted the copy of a busy mapping. Without write logs the batch may end after this round,
        // so copy the file again now.
        if (this.tracked.hasProgramEnded && !this.tracked.writeLogs.isOn && file.writes !== writes) continue;
        return this.#complete(file, image);
      }
      const before = this.#entry(file.path);
      const equal = this.#versions.get(image);
      const blocks = image.differences(before, equal?.entry === before ? equal?.version : undefined);
      const { version } = image;
      const activity = file.writes + file.walWrites;
      const stepBlocks = Math.min(pass * STEP_BYTES, STEP_BYTES_MAX) / image.blockBytes;
      this.queue.isHeld = pass > 2;
      let isIntact = this.#copyBlocks(file, image, blocks.slice(0, stepBlocks));
      let latest: FileImage | undefined = image;
      for (let at = stepBlocks; at < blocks.length && (isIntact || file.isDatabase); at += stepBlocks) {
        yield;
        const step = blocks.slice(at, at + stepBlocks);
        if (this.#copyBlocks(file, latest, step)) continue;
        if (file.isDatabase) latest = yield* file.current();
        if (latest?.blockBytes !== image.blockBytes) break;
        isIntact = this.#copyBlocks(file, latest, step) && isIntact;
      }
      if (isIntact && latest === image && image.version === version) {
        return this.#complete(file, image);
      }
      if (image instanceof GrowthImage) image.origin.onOverwritten();
      yield isIntact || pass === 1 || isPaused ? undefined : PAUSE;
      file.drain();
      if (!isIntact && pass > 1 && activity === file.writes + file.walWrites) file.distrust(image);
    }
    throw new CellError(
      "UNAVAILABLE",
      `copying ${JSON.stringify(file.path)}: the program changes it faster than it can be read`,
    );
  }

  /** Returns the file's image (its block hashes), or undefined if the file cannot be copied now. */
  *#imageOf(file: TrackedFile): Steps<FileImage | undefined> {
    if (this.tracked.isMapped(file) && this.tracked.pause === undefined) return undefined;
    const image = yield* file.current();
    if (image !== undefined) return image;
    if (file.isReplaced) throw new FileReplaced();
    this.tracked.unsettled.add(file);
    return undefined;
  }

  /** Copies all of these blocks, or none if the program has overwritten one. */
  #copyBlocks(file: TrackedFile, image: FileImage, blocks: readonly number[]): boolean {
    const { path } = file;
    const { size, blockBytes } = image;
    const entry = this.#entry(path);
    const present = blocks.filter((index) => index < image.blockCount);
    const isSmallCommit = image instanceof DatabaseImage && present.length <= PATCHED_PAGES_MAX;
    const writes = isSmallCommit && entry?.kind === "file" && entry.blockBytes === blockBytes
      ? this.tracked.pagePatches.changesFor(entry, image, present)
      : writesOf(path, image, present);
    if (writes === undefined) return false;
    const found = fstatSync(file.fd());
    const change = {
      kind: "file",
      path,
      size,
      blockBytes,
      mode: found.mode & 0o777,
      modifiedMs: found.mtimeMs,
    } as const;
    if (entry?.kind === "file") {
      if (writes.length === 0 && entry.size === size && entry.mode === change.mode) return true;
      // When a file shrinks, first truncate it to a block boundary. Otherwise the table would keep the old hash of the
      // shortened last block, which a later step may never write.
      if (size < entry.size && size % blockBytes !== 0) this.queue.push({ ...change, size: size - size % blockBytes });
    }
    this.#isTorn = true;
    for (const each of [change, ...writes]) this.queue.push(each);
    return true;
  }

  #complete(file: TrackedFile, image: FileImage): void {
    this.#isTorn = false;
    if (image instanceof GrowthImage) {
      this.unverified.set(file.path, image.origin);
      if (file.writer.isOpenElsewhere) this.tracked.vanishedLinks.followUntilClosed(file);
    } else this.unverified.delete(file.path);
    file.problem = undefined;
    // Announce the file to the capture's other readers, which may have skipped it while it could not be copied.
    if (this.tracked.unsettled.delete(file)) this.tracked.announce(file.path);
    if (!file.isDatabase) return;
    this.#versions.set(image, { entry: this.#entry(file.path), version: image.version });
    for (const suffix of SIDE_SUFFIXES) {
      if (this.#entry(file.path + suffix)?.kind === "file") {
        this.queue.push({ kind: "remove", path: file.path + suffix });
      }
    }
  }

  #isSideFile(path: string): boolean {
    const database = databaseOf(path);
    return database !== undefined && this.tracked.folder.withFile(database, isDatabase) === true;
  }

  #replace(change: Change): void {
    this.queue.push(change);
    this.#isTorn = false;
  }

  #entry(path: string): TableEntry | undefined {
    return this.queue.table.entries.get(path);
  }
}

/** Reads these blocks, in runs. Returns undefined if the program has overwritten one. */
function writesOf(path: string, image: FileImage, blocks: readonly number[]): Change[] | undefined {
  const writes: Change[] = [];
  for (let at = 0, count; at < blocks.length; at += count) {
    const first = blocks[at]!;
    for (count = 1; count < image.runBlocks && blocks[at + count] === first + count;) count++;
    const bytes = image.readVerified(first, count);
    if (bytes === undefined) return undefined;
    writes.push({ kind: "write", path, offset: first * image.blockBytes, bytes });
  }
  return writes;
}
