import { fstatSync } from "node:fs";
import { MS, SECOND } from "../../base/mod.ts";
import { awaitRunningWrite, IN } from "../../host/sys/file_events/mod.ts";
import { blockBytesOf, hashesOf, pagedHashes, PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import { isKeyPath } from "../watch/mod.ts";
import { readAt } from "./confined_folder.ts";
import { HEADER } from "./database_file.ts";
import { DatabaseImage } from "./database_image.ts";
import { FileAccess, type FileContext } from "./file_access.ts";
import { type Contents, FileImage } from "./file_image.ts";
import { type FileStamp, stampOf } from "./file_stamp.ts";
import { GapControl } from "./gap_control.ts";
import { EMPTY, GrowingFile, GrowthImage } from "./growing_file.ts";
import { MarkedImage } from "./marked_image.ts";
import { PAUSE, type Steps } from "./steps.ts";
import { type PagedWriter, WriterState } from "./writer_state.ts";

/**
 * The maximum wait for a file to reach a consistent state that can be copied. A worker's held response waits twice as
 * long for replication.
 */
const PATIENCE_MS = 5 * SECOND;
/** The minimum number of attempts to hash a database before it counts as unprotected. */
const FAILURES_MIN = 4;
/** How long answers wait for the close of a file that is being written anew, before it is copied as it is. */
const CLOSE_WAIT_MS = 500 * MS;
/** How much of a file's end is hashed in a single step, in runs of blocks. A run is the amount of one read. */
const TAIL_RUNS = 4;
/** This many spoiled reads since the last write event show a mapping. One `write` whose event is late can spoil two. */
const SILENT_CHANGES_MIN = 3;

const CHANGED_FROM_OUTSIDE = "a process outside the service changes it without a pause";
const LOCKED =
  "the program keeps the database locked, and has no journal on disk; PRAGMA journal_mode = WAL would protect it";
const NEVER_IDLE = "the program writes the database without a pause; PRAGMA journal_mode = WAL would protect it";

/** The hashes of a file, and its stamp from before they were computed. */
export interface StampedContents extends Contents {
  readonly stamp: FileStamp | undefined;
}

/** The whole state of an ordinary `TrackedFile`, in JSON. */
export type PagedFile = [
  counts: [events: number, writes: number, blocks: number, syncedEvents: number],
  flags: [mayHaveCopies: boolean, isSkipped: boolean, isDatabase: boolean],
  inode: number | null,
  writer: PagedWriter,
  stamp: [size: string, mtimeNs: string, ctimeNs: string] | null,
  stampedAtMs: number | null,
  hashed: [writes: number, closes: number, atMs: number],
  image: [size: number, blockBytes: number, hashes: string[]] | null,
];

/**
 * Tracks a path from its creation to its removal. For a regular file, it keeps the block hashes (the image) that the
 * readers of all copies share.
 */
export class TrackedFile extends FileAccess {
  writer = new WriterState();
  /** Why the file's changes cannot be copied, if that is so. */
  problem: string | undefined;
  isDatabase = false;
  /** Whether a copy may have a complete version of the file, which a half-written one must not replace. */
  mayHaveCopies = false;
  /** The number of inotify events for this file, not counting those for its SQLite WAL or journal. */
  events = 0;
  /** A database's count of events when the last fsync of its main file began. See `DiskSync`. */
  syncedEvents = -1;
  /** Whether a reader has relied on `QuietFiles`, and the background check has yet to read the file. */
  isSkipped = false;
  inode: number | undefined;
  /** The file's stamp when it was last read. Undefined after a write event, which has the file read anyway. */
  stamp: FileStamp | undefined;
  /** When `stamp` was taken, if the program was running. */
  stampedAtMs = Infinity;
  gapControl: GapControl | undefined;
  /** The number of tasks that keep this object across a `yield`, and so need it to stay in the heap. */
  users = 0;
  #image: FileImage | undefined;
  #growing: GrowingFile | undefined;
  /** The number of reads that a change has spoiled since the program's end and the last write event. */
  #silentChanges = 0;
  /** The event counts and the time at which a plain file was last hashed. */
  #hashed = { writes: 0, closes: 0, atMs: 0 };
  /**
   * The result of the last attempt to update the file's block hashes. Undefined after a missed write (a gap) or an
   * error.
   */
  #outcome: "image" | "unreadable" | undefined;
  /**
   * The running update of the file's block hashes. Every caller advances this generator, so no caller depends on
   * another's pace.
   */
  #job: Steps | undefined;

  /** Reverses `pageOut`. */
  static pageIn(context: FileContext, path: string, stored: PagedFile): TrackedFile {
    const [counts, flags, inode, writer, stamp, stampedAtMs, [writes, closes, atMs], image] = stored;
    const file = new TrackedFile(context, path);
    [file.events, file.writes, file.blocks, file.syncedEvents] = counts;
    [file.mayHaveCopies, file.isSkipped, file.isDatabase] = flags;
    file.inode = inode ?? undefined;
    file.writer = WriterState.pageIn(writer);
    if (stamp) file.stamp = { size: BigInt(stamp[0]), mtimeNs: BigInt(stamp[1]), ctimeNs: BigInt(stamp[2]) };
    file.stampedAtMs = stampedAtMs ?? Infinity;
    file.#hashed = { writes, closes, atMs };
    if (image) {
      file.#image = file.#imageOf({ size: image[0], blockBytes: image[1], hashes: hashesOf(image[2]) }, file.writes);
    }
    return file;
  }

  /**
   * Returns the file's state, after which this object counts as replaced. Returns undefined if the file has to stay in
   * the heap: it is in use, large, intercepted, overwritten, mapped, unprotected, or a database other than a closed key's.
   */
  pageOut(): PagedFile | undefined {
    if (!this.#isOrdinary()) return undefined;
    const { stamp } = this;
    const hashes = this.#image === undefined ? [] : pagedHashes(this.#image);
    if (hashes === undefined) return undefined;
    // The state of a log is not stored, so such a database is hashed again at its next use. It is small.
    const isStored = !this.isDatabase || (this.#image instanceof DatabaseImage && this.#image.isAtRest);
    const image = isStored ? this.#image : undefined;
    const stored: PagedFile = [
      [this.events, this.writes, this.blocks, this.syncedEvents],
      [this.mayHaveCopies, this.isSkipped, this.isDatabase],
      this.inode ?? null,
      this.writer.pageOut(),
      stamp ? [`${stamp.size}`, `${stamp.mtimeNs}`, `${stamp.ctimeNs}`] : null,
      this.stampedAtMs === Infinity ? null : this.stampedAtMs,
      [this.#hashed.writes, this.#hashed.closes, this.#hashed.atMs],
      image ? [image.size, image.blockBytes, hashes] : null,
    ];
    this.isReplaced = true;
    // The blocks stay charged for the stored state, so a later `charge` of this object must not take them back.
    this.blocks = 0;
    return stored;
  }

  /**
   * The block hashes of a file that is not a database, and when they were computed. Undefined if the file has changed
   * since.
   */
  get plainContents(): (StampedContents & { readonly atMs: number }) | undefined {
    if (!this.#hasPlainImage()) return undefined;
    const { size, blockBytes, hashes } = this.#image!;
    return { size, blockBytes, hashes, stamp: this.stamp, atMs: this.#hashed.atMs };
  }

  /** The image of a plain file whose writes are intercepted, that is overwritten while open, or that has a busy mapping. */
  get markedImage(): MarkedImage | undefined {
    return this.#image instanceof MarkedImage ? this.#image : undefined;
  }

  /**
   * Whether the file keeps changing without events after the program's end. It may never stand still, so each block is
   * copied as it is found.
   */
  get hasBusyMapping(): boolean {
    return this.#silentChanges >= SILENT_CHANGES_MIN;
  }

  get isUpdating(): boolean {
    return this.#job !== undefined;
  }

  /**
   * Takes the file's block hashes from `known` instead of reading the file. They must describe the file as it was
   * before its first inotify event.
   */
  adopt(known: StampedContents): void {
    this.isDatabase = known.blockBytes !== PLAIN_BLOCK_BYTES;
    this.#image = this.#imageOf(known, 0);
    this.charge(this.#image.blockCount);
    this.stamp = known.stamp;
    this.#hashed.atMs = Date.now();
    this.#hashed.closes = this.writer.closes;
  }

  onEvent(mask: number): void {
    this.events++;
    if (mask & IN.MODIFY) {
      this.writes = this.writes + 1;
      this.stamp = undefined;
      this.#silentChanges = 0;
    }
    this.writer.onEvent(mask);
  }

  /** Records that the file has changed during a read, without a write event. */
  onSilentChange(): void {
    if (this.context.mayMixStates && !this.isDatabase) this.#silentChanges++;
  }

  /**
   * Returns the file's block hashes, including all changes from before this call. They are valid until the caller
   * yields. Undefined while the file cannot be read.
   */
  *current(): Steps<FileImage | undefined> {
    yield* this.#finishJob();
    do {
      this.#job = this.#update();
      yield* this.#finishJob();
    } while (this.#outcome === undefined);
    return this.#outcome === "image" ? this.#image : undefined;
  }

  /**
   * Reads the new commits in a database's WAL before SQLite overwrites them. If a write was missed, the database is not
   * rehashed until a reader needs it.
   */
  *followLog(): Steps {
    // Advance a running update of the block hashes even if its reader has stalled or gone, because the update may hold
    // a lock until it ends.
    if (this.#job !== undefined) return void this.#advanceJob();
    if (this.#image instanceof DatabaseImage) this.#job = this.#updateDatabase(this.#image, 0);
    for (const job = this.#job; job !== undefined && this.#job === job;) yield this.#advanceJob();
  }

  /** Discards the file's block hashes, because the file has changed without an inotify event. */
  distrust(image: FileImage): void {
    if (this.#image !== image || this.#job !== undefined) return;
    this.#image = this.#outcome = undefined;
    this.gapControl?.rehash?.forgetHashes();
    this.onSilentChange();
  }

  /** Whether a `PagedFile` has room for the file's whole state, and no set or task holds this object. */
  #isOrdinary(): boolean {
    const { context } = this;
    if (this.isReplaced || this.users > 0 || this.#job !== undefined || !this.isClosed) return false;
    if (this.problem !== undefined || context.unsettled.has(this) || context.isMapped(this)) return false;
    if (this.#growing !== undefined || this.writer.isOverwritten || this.#silentChanges > 0) return false;
    const isPlain = this.#image === undefined || this.#image.constructor === FileImage;
    // Only keys are many, and SQLite alone writes them, always in the same way.
    if (isKeyPath(this.path)) {
      return (isPlain || this.#image instanceof DatabaseImage) && this.gapControl?.isIdle !== false;
    }
    return isPlain && !this.isDatabase && !this.hasTracesOfSqlite && this.gapControl === undefined;
  }

  /** Makes an image from the hashes that the file had after so many write events. */
  #imageOf(known: Contents, writes: number): FileImage {
    const { size, hashes, blockBytes } = known;
    if (this.isDatabase) return DatabaseImage.ofKnown(this, known, writes);
    return Object.assign(new FileImage(this, blockBytes), { size, hashes });
  }

  *#finishJob(): Steps {
    while (this.#job !== undefined) {
      const step = this.#advanceJob();
      if (this.#job !== undefined) yield step;
    }
  }

  #advanceJob(): typeof PAUSE | undefined {
    try {
      const step = this.#job!.next();
      return step.done ? this.#job = undefined : step.value;
    } catch (error) {
      this.#job = this.#image = this.#outcome = undefined;
      this.charge(0);
      this.gapControl?.release();
      throw error;
    }
  }

  *#update(): Steps {
    this.#outcome = (yield* this.#makeImage()) ? "image" : "unreadable";
    if (this.#outcome === "image" && !(this.#image instanceof GrowthImage)) {
      this.#growing = undefined;
      this.mayHaveCopies = true;
    }
    this.gapControl?.onHashed();
  }

  *#makeImage(): Steps<boolean> {
    let endMs = performance.now() + (this.problem === undefined ? PATIENCE_MS : 0);
    let draft: FileImage | undefined;
    for (let attempts = 0, gaps = 0;; attempts++) {
      this.drain();
      const { writeLogs } = this.context;
      // An adopted image knows nothing of the calls that are running.
      if (this.#hasPlainImage() && !writeLogs.isOn) return true;
      if (this.stamp === undefined) this.stampedAtMs = Date.now();
      this.stamp ??= stampOf(fstatSync(this.fd(), { bigint: true }));
      const { writes } = this;
      const found = this.#image instanceof DatabaseImage ? this.#image : DatabaseImage.begin(this);
      this.isDatabase = found !== "plain";
      if (found instanceof DatabaseImage) {
        yield* this.#updateDatabase(found, gaps++);
        if (this.#image !== undefined) return true;
        if (!(yield* this.#prepareRetry(gaps))) return false;
        endMs = performance.now() + PATIENCE_MS;
      } else if (found === "locked") {
        this.#image = undefined;
        if (this.writes !== this.#hashed.writes) yield* this.#onGap(0, gaps++);
        this.#hashed.writes = this.writes;
      } else if (writeLogs.isOn || this.hasBusyMapping || this.context.isMapped(this)) {
        yield* this.#followMarks();
        return true;
      } else {
        const state = this.context.hasProgramEnded ? "closed" : this.writer.check(this.fd());
        if (state === "open" && writeLogs.discover()) continue;
        const isOverwritten = state !== "closed" && this.#isOverwrittenAgain();
        const followed = isOverwritten ? "changed" : state === "open" ? yield* this.#followOpen() : "again";
        if (followed === "changed") yield* this.#followOverwrites();
        if (followed !== "again") return true;
        const blockBytes = blockBytesOf(readAt(this.fd(), 0, HEADER.length));
        if (draft?.blockBytes !== blockBytes) draft = new FileImage(this, blockBytes);
        if (state === "closed" && (yield* this.#hashPlain(draft, writes))) return true;
        if (this.context.mayMixStates && this.writes === writes) {
          // These attempts are few, so they may exceed the time limit.
          yield void this.onSilentChange();
          continue;
        }
      }
      // A paused program does not close the file, however long the reader waits.
      const isPaused = found === "plain" && attempts > 0 && this.context.pause?.isHeld === true;
      if (typeof found === "string" && (isPaused || performance.now() >= endMs)) {
        if (found === "plain" && !this.context.hasProgramEnded) {
          yield* this.#followOverwrites();
          return true;
        }
        this.problem = found === "locked" ? LOCKED : CHANGED_FROM_OUTSIDE;
        return false;
      }
      yield attempts < 2 ? undefined : PAUSE;
      if (attempts > 0 && this.gapControl?.rehash) yield* this.gapControl.rehash.awaitBurstEnd();
    }
  }

  /**
   * Updates the image of a plain file that is open for writing. A file that is being written anew gets some time to be
   * closed, during which the result is "again". The result is "changed" from the second change in place on.
   */
  *#followOpen(): Steps<"grown" | "again" | "changed"> {
    const { writer } = this;
    const growing = this.#growing ??= new GrowingFile(this, this.#contentsBeforeOpen());
    // The answer to the call that closed the file may be waiting, so the next complete version has to stand in for it.
    const hasMissedVersion = writer.closes > this.#hashed.closes;
    const isJustOpened = writer.openMs < CLOSE_WAIT_MS;
    if (hasMissedVersion && isJustOpened && !growing.isAppendOnly()) return "again";
    let followed = yield* growing.follow();
    // A log that was truncated or replaced is complete at any size.
    if (followed === "changed" && growing.isAppendOnly()) {
      followed = yield* (this.#growing = new GrowingFile(this, EMPTY)).follow();
    }
    if (followed instanceof GrowthImage) {
      this.#image = followed;
      return "grown";
    }
    if (followed === "again" || (hasMissedVersion ? !writer.isOpenForLong : isJustOpened)) return "again";
    if (growing.isSecondAttempt) return "changed";
    // A file that is written anew only grows from here on. As an overwritten one, it would have to pause for each batch.
    this.#growing = new GrowingFile(this, EMPTY, true);
    return "again";
  }

  /** Whether a file that is known to be overwritten needs no wait for its close. One that has shrunk is written anew. */
  #isOverwrittenAgain(): boolean {
    if (!this.writer.isOverwritten || this.#growing !== undefined) return false;
    return fstatSync(this.fd()).size >= (this.#image?.size ?? 0);
  }

  /** No call of the program is logged, so the image is hashed whole after each write. */
  *#followOverwrites(): Steps {
    this.writer.isOverwritten = true;
    yield* this.#followMarks();
  }

  *#followMarks(): Steps {
    const blockBytes = blockBytesOf(readAt(this.fd(), 0, HEADER.length));
    if (this.markedImage?.blockBytes !== blockBytes) {
      this.#image = new MarkedImage(this, blockBytes, () => this.writer);
    }
    // The write logs name inodes and mappings. Without them, only the stamp shows a vanished link or a past mapping.
    if (this.context.writeLogs.isOn || this.hasBusyMapping) this.stamp = undefined;
    yield* this.markedImage!.refresh();
  }

  #contentsBeforeOpen(): Contents | undefined {
    if (this.#image !== undefined) return this.#image;
    return !this.mayHaveCopies || (this.writes === 0 && fstatSync(this.fd()).size === 0) ? EMPTY : undefined;
  }

  *#updateDatabase(image: DatabaseImage, failures: number): Steps {
    const rehash = image === this.#image ? undefined : this.gapControl?.rehash;
    if (rehash !== undefined) yield* rehash.reuseHashes(image);
    this.#image = (yield* image.update()) ? image : undefined;
    rehash?.onAttempt(image, this.#image !== undefined);
    if (this.#image !== undefined) return;
    this.#outcome = undefined;
    yield* this.#onGap(image.size, failures);
  }

  /** Prepares another attempt to hash a database. Returns false if its commits leave no time for one. */
  *#prepareRetry(failures: number): Steps<boolean> {
    const control = this.gapControl!;
    const stuckMs = control.rehash?.stuckMs ?? 0;
    yield* control.onInterrupted(stuckMs);
    if (stuckMs < PATIENCE_MS || failures < FAILURES_MIN || control.isDelayingProgram) return true;
    this.problem = NEVER_IDLE;
    return false;
  }

  #onGap(size: number, failures: number): Steps {
    return (this.gapControl ??= new GapControl(this)).onGap(size, failures);
  }

  /**
   * Hashes a file that is not a database, last blocks first, and returns false if a write interfered. `writes` is the
   * write count at which the file was closed. A file that is constantly appended to is never idle for long, so writes
   * after the last blocks were hashed are tolerated if all other blocks still have their earlier hashes.
   */
  *#hashPlain(draft: FileImage, writes: number): Steps<boolean> {
    const hashed = { writes, closes: this.writer.closes, atMs: Date.now() };
    const before = fstatSync(this.fd());
    const isUnchanged = (): boolean => {
      awaitRunningWrite(this.fd());
      const { size, mtimeMs } = fstatSync(this.fd());
      this.context.drain();
      return this.writes === writes && size === before.size && mtimeMs === before.mtimeMs;
    };
    const earlierBlocks = Math.floor(draft.size / draft.blockBytes);
    draft.resize(before.size);
    const { blockCount, runBlocks } = draft;
    const tail = Math.max(0, blockCount - TAIL_RUNS * runBlocks, Math.min(earlierBlocks, blockCount - 1));
    for (let first = tail; first < blockCount; first += runBlocks) draft.hashRun(first, runBlocks);
    if (!isUnchanged()) return false;
    const { version } = draft;
    for (let first = 0; first < tail; first += runBlocks) {
      yield;
      draft.hashRun(first, Math.min(runBlocks, tail - first));
    }
    if (draft.version !== version && !isUnchanged()) return false;
    this.#image = draft;
    this.#hashed = hashed;
    return true;
  }

  #hasPlainImage(): boolean {
    if (this.#image instanceof GrowthImage || this.#image instanceof MarkedImage) return false;
    return this.#image !== undefined && !this.isDatabase && this.#hashed.writes === this.writes &&
      this.#hashed.closes === this.writer.closes;
  }
}
