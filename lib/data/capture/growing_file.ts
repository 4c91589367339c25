import { fstatSync } from "node:fs";
import { MIB } from "../../base/mod.ts";
import { type ByteRange, lockOn } from "../../host/sys/file_events/mod.ts";
import { blockBytesOf, PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import { databaseOf } from "../watch/mod.ts";
import { readAt } from "./confined_folder.ts";
import { HEADER, RESERVED_LOCK } from "./database_file.ts";
import type { FileAccess } from "./file_access.ts";
import { type Contents, FileImage } from "./file_image.ts";
import type { Steps } from "./steps.ts";
import type { WriterState } from "./writer_state.ts";

/** Up to this size, a comparison takes no longer than listing the program's descriptors. */
const CHEAP_BYTES = MIB;
/** SQLite never locks this byte, unlike a program that locks a whole file. */
const FIRST_BYTE: ByteRange = [0, 1];

/** The contents of an empty file. */
export const EMPTY: Contents = { size: 0, blockBytes: PLAIN_BLOCK_BYTES, hashes: new BigUint64Array(0) };

/** The part of `TrackedFile` that a `GrowingFile` uses. */
type WrittenFile = FileAccess & { readonly writer: WriterState; readonly events: number };

/** The state of an open file at one size. It holds only if `origin.verify` succeeds afterwards. */
export class GrowthImage extends FileImage {
  constructor(readonly origin: GrowingFile, start: Contents, size: number) {
    super(origin.file, start.blockBytes);
    this.resize(size);
    this.hashes.set(start.hashes.subarray(0, Math.ceil(start.size / start.blockBytes)));
  }
}

/**
 * Follows a plain file that is open for writing, for as long as it only grows.
 *
 * An event does not say where a write went. So `follow` assumes that it went to the end, and `verify` proves that, once
 * for each batch: either all writers have the file open in append mode, or its blocks still have their hashes.
 */
export class GrowingFile {
  /** Undefined if the file was changed in place, or may have been. */
  #image: GrowthImage | undefined;
  #followedEvents = -1;
  /** The image, and the file's counts of events and of `WriterState.unknownWriters`, at the last verification. */
  #verified: { readonly image: GrowthImage; readonly events: number; readonly unknownWriters: number } | undefined;
  /** For each run of blocks, the file's count of events at its last comparison. Readers thus share their work. */
  readonly #comparedEvents: number[] = [];
  /** The file's count of closes when it was found to have a writer that does not append. */
  #overwriterAtCloses = -1;

  /**
   * `start` has the contents from before the file was opened. Undefined if copies may have contents that are unknown.
   * `isSecondAttempt` says that the file has been changed in place once since then.
   */
  constructor(readonly file: WrittenFile, start: Contents | undefined, readonly isSecondAttempt = false) {
    this.#image = start && new GrowthImage(this, start, start.size);
  }

  /** Whether the program has the file open, and only in append mode. */
  isAppendOnly(): boolean {
    const { file, file: { writer: { closes } } } = this;
    if (this.#overwriterAtCloses === closes) return false;
    const { ino, dev } = fstatSync(file.fd());
    const writers = file.context.processes.descriptors((inode) => inode === ino).filter(({ file }) => file.dev === dev);
    if (writers.every(({ isAppending }) => isAppending)) return writers.length > 0;
    this.#overwriterAtCloses = closes;
    return false;
  }

  /**
   * Hashes the bytes by which the file has grown. Returns "again" if the file now begins like a database, and "changed"
   * from its first change in place on.
   */
  *follow(): Steps<GrowthImage | "again" | "changed"> {
    const { file, file: { events } } = this;
    const before = this.#image;
    if (before === undefined) return "changed";
    if (events === this.#followedEvents) return before;
    const { size } = fstatSync(file.fd());
    if (before.size === 0 && isInFirstTransaction(file)) return before;
    const blockBytes = blockBytesOf(readAt(file.fd(), 0, Math.min(size, HEADER.length)));
    if (blockBytes !== before.blockBytes && before.size < HEADER.length) {
      this.#image = new GrowthImage(this, { ...EMPTY, blockBytes }, 0);
      return "again";
    }
    if (size >= before.size) {
      const image = new GrowthImage(this, before, size);
      const wholeBlocks = Math.floor(before.size / before.blockBytes);
      for (let first = wholeBlocks; first < image.blockCount; first += image.runBlocks) {
        yield void image.hashRun(first, image.runBlocks);
      }
      // The former last block was hashed anew, so `verify` would miss a change in it. The first one shows a truncation.
      const ends = before.size === 0 ? [] : [...new Set([0, before.blockCount - 1])];
      if (this.#image === before && ends.every((index) => before.matches(index, 1))) {
        this.#followedEvents = events;
        this.#comparedEvents.splice(Math.floor(wholeBlocks / image.runBlocks));
        return this.#image = image;
      }
    }
    this.#image = undefined;
    return "changed";
  }

  /** Returns whether the images so far are still the beginning of the file. Throws FileReplaced. */
  *verify(): Steps<boolean> {
    const { file } = this;
    const image = this.#image;
    if (image === undefined) return false;
    file.context.drain();
    if (image === this.#verified?.image && file.events === this.#verified.events) return true;
    const { events } = file;
    const isAppendOnly = image.size > CHEAP_BYTES && this.isAppendOnly();
    // A writer that the listing has missed has closed the file by now.
    file.context.drain();
    const { unknownWriters } = file.writer;
    if (!isAppendOnly || unknownWriters !== this.#verified?.unknownWriters) {
      yield* this.#compare(image, events);
    }
    this.#verified = { image, events, unknownWriters };
    return this.#image !== undefined;
  }

  /** Records that a block no longer has its hash. */
  onOverwritten(): void {
    this.#image = undefined;
  }

  *#compare(image: GrowthImage, events: number): Steps {
    for (let run = 0; run * image.runBlocks < image.blockCount && this.#image !== undefined; run++) {
      if ((this.#comparedEvents[run] ?? -1) >= events) continue;
      this.#comparedEvents[run] = this.file.events;
      if (!this.#image.matches(run * image.runBlocks, image.runBlocks)) return this.onOverwritten();
      yield;
    }
  }
}

/**
 * Whether a file is a new database in its first transaction, or the journal of one. SQLite writes the header only at the
 * commit, so both look like plain files until then, although they hold no data yet.
 */
function isInFirstTransaction(file: FileAccess): boolean {
  const database = databaseOf(file.path);
  if (database === undefined) return isUncommitted(file.fd());
  return file.context.folder.withFile(database, isUncommitted) ?? false;
}

function isUncommitted(fd: number): boolean {
  return lockOn(fd, RESERVED_LOCK) === "exclusive" && lockOn(fd, FIRST_BYTE) === undefined &&
    readAt(fd, 0, HEADER.length).every((byte) => byte === 0);
}
