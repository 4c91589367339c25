import { fstatSync } from "node:fs";
import { isOpenForWriting, lockOn } from "../../host/sys/file_events/mod.ts";
import { blockBytesOf, hashBlock, PLAIN_BLOCK_BYTES, UNKNOWN_HASH, WRITE_BYTES_MAX } from "../changes/mod.ts";
import { readAt } from "./confined_folder.ts";
import { DATABASE_LOCK, HEADER, usesWal } from "./database_file.ts";
import type { FileAccess, WalRemoval } from "./file_access.ts";
import { type Contents, FileImage } from "./file_image.ts";
import { JournalReader } from "./journal_reader.ts";
import type { Steps } from "./steps.ts";
import { WalReader } from "./wal_reader.ts";
import type { PageSet } from "./written_pages.ts";

/**
 * The hashes of a SQLite database's committed pages, kept current by following its WAL or rollback journal. The image
 * becomes invalid at a gap: a write to the database that neither log explains, or the end of the journal's transaction.
 */
export class DatabaseImage extends FileImage {
  /** The number of bytes that were read because their hashes were unknown. */
  hashedBytes = 0;
  #wal: WalReader | undefined;
  #journal: JournalReader | undefined;
  /** The number of writes to the main file that the image already accounts for. */
  #explainedWrites = 0;
  /** The number of writes to the log that have been read. */
  #readWalWrites = -1;
  /** All blocks before this index have known hashes. */
  #knownBlocks = 0;
  #hasSeenWal = false;

  /**
   * Creates a database's image from known page hashes. They must describe the file as it was after so many write events.
   */
  static ofKnown(file: FileAccess, { blockBytes, size, hashes }: Contents, writes = 0): DatabaseImage {
    const image = Object.assign(new DatabaseImage(file, blockBytes), { size, hashes });
    image.#knownBlocks = image.blockCount;
    image.#explainedWrites = writes;
    return image;
  }

  /**
   * Creates an image without hashes. Returns "plain" if the file is not a database, or is incomplete, as during an
   * upload.
   */
  static begin(file: FileAccess): DatabaseImage | "locked" | "plain" {
    const { writes } = file;
    const header = readAt(file.fd(), 0, HEADER.length);
    const pageBytes = blockBytesOf(header);
    if (pageBytes === PLAIN_BLOCK_BYTES || header.length < HEADER.length) return "plain";
    file.forgetWal();
    const { size } = fstatSync(file.fd());
    const journal = JournalReader.open(() => file.logFd("-journal"));
    const image = new DatabaseImage(file, journal?.pageBytes ?? pageBytes);
    image.#journal = journal;
    image.#explainedWrites = writes;
    image.resize(journal?.size ?? size);
    if (journal !== undefined || image.#openWal() !== undefined) return image;
    if (image.#mayBeInTransaction()) return "locked";
    const hasPageCount = header.readUInt32BE(HEADER.changeCounter) === header.readUInt32BE(HEADER.validFor);
    if (!hasPageCount || size >= header.readUInt32BE(HEADER.pageCount) * pageBytes) return image;
    file.drain();
    return file.writes === writes ? "plain" : "locked";
  }

  /** Whether the hashes describe the main file as it is, so that `ofKnown` can make this image again. */
  get isAtRest(): boolean {
    return this.#wal === undefined && this.#journal === undefined && this.file.atWalRemoval === undefined &&
      this.#knownBlocks === this.blockCount && this.#explainedWrites === this.file.writes;
  }

  /** The length of the file's beginning in which all hashes are known. */
  get knownBytes(): number {
    return this.#knownBlocks * this.blockBytes;
  }

  /**
   * Fills a new image with the hashes of an earlier one that has the same page size. `written` has the pages that may
   * have been written since the earlier image got its first hash.
   */
  inherit(earlier: DatabaseImage, written: PageSet): void {
    if (this.#hasSeenWal || earlier.#hasSeenWal) return;
    const count = Math.min(written.from, Math.floor(Math.min(this.size, earlier.size) / this.blockBytes));
    this.hashes.set(earlier.hashes.subarray(0, count));
    // Hashes from a journal do not describe the main file.
    for (const indexes of [written.indexes, earlier.#journal?.offsets.keys() ?? []]) {
      for (const index of indexes) if (index < count) this.hashes[index] = UNKNOWN_HASH;
    }
  }

  override resize(size: number): void {
    super.resize(size);
    this.#knownBlocks = Math.min(this.#knownBlocks, this.blockCount);
  }

  /**
   * Updates the page hashes with all commits from before this call. Returns false if the database had a write that its
   * WAL or journal does not explain, which invalidates the image.
   */
  *update(): Steps<boolean> {
    // The program may overwrite a page while this loop hashes it. That page is then also in the WAL or journal, from
    // which `#followLogs` corrects its hash.
    for (let startMs = performance.now(); yield* this.#followLogs(); startMs = performance.now()) {
      // Give hashing as much time as following the log took, or a fast writer would starve it.
      const endMs = 2 * performance.now() - startMs;
      const endBytes = this.hashedBytes + WRITE_BYTES_MAX;
      if (!this.#hashUnknownRun()) return true;
      while ((this.hashedBytes < endBytes || performance.now() < endMs) && this.#hashUnknownRun()) yield;
      // Give up if a transaction may be open while no WAL or journal is being followed. Its writes may have been hashed
      // unnoticed, because a write is visible in the file shortly before its inotify event arrives.
      if ((this.#wal ?? this.#journal) === undefined && this.#mayBeInTransaction()) return false;
      yield;
    }
    return false;
  }

  /** Reads the version of a page from before its last commit in the WAL. Returns undefined unless it has this hash. */
  readEarlier(index: number, hash: bigint, into: Buffer): Buffer | undefined {
    const { blockBytes } = this;
    const wal = this.#wal;
    if (!wal?.offsets.has(index) || hash === UNKNOWN_HASH) return undefined;
    const offset = wal.earlierOffsets.get(index);
    const page = offset === undefined
      ? readAt(this.file.fd(), index * blockBytes, blockBytes, into)
      : readAt(wal.fd(), offset, blockBytes, into);
    return page.length === blockBytes && hashBlock(page, index) === hash ? page : undefined;
  }

  protected override read(first: number, count: number, into: Buffer): Buffer {
    const { blockBytes } = this;
    const log = this.#journal ?? this.#wal;
    const bytes = count === 1 && log?.offsets.has(first)
      ? into.subarray(0, blockBytes)
      : super.read(first, count, into);
    for (let at = 0, index = first; log !== undefined && at < bytes.length; at += blockBytes, index++) {
      const offset = log.offsets.get(index);
      if (offset !== undefined) readAt(log.fd(), offset, blockBytes, bytes.subarray(at).fill(0, 0, blockBytes));
    }
    return bytes;
  }

  /** Hashes the next run of unknown blocks. Returns false if all hashes are known. */
  #hashUnknownRun(): boolean {
    const { hashes, blockCount } = this;
    const unknown = hashes.indexOf(UNKNOWN_HASH, this.#knownBlocks);
    const first = unknown < 0 ? blockCount : Math.min(unknown, blockCount);
    let end = first;
    while (end < Math.min(blockCount, first + this.runBlocks) && hashes[end] === UNKNOWN_HASH) end++;
    this.#knownBlocks = end;
    this.hashedBytes += (end - first) * this.blockBytes;
    if (first < end) this.hashRun(first, end - first);
    return first < end;
  }

  *#followLogs(): Steps<boolean> {
    for (const { file } = this;; yield) {
      file.drain();
      if (this.#journal !== undefined) {
        return yield* this.#journal.follow((index, page) => this.setHash(index, hashBlock(page, index)));
      }
      if (file.atWalRemoval !== undefined) {
        if (yield* this.#finishRemovedWal(file.atWalRemoval)) continue;
        return false;
      }
      const { writes, walWrites } = file;
      const wal = this.#wal;
      if (wal !== undefined && (walWrites === this.#readWalWrites || (yield* wal.follow(this)))) {
        this.#explainedWrites = writes;
        this.#readWalWrites = walWrites;
        return true;
      }
      if (wal === undefined) file.openWalEarly();
      const next = this.#openWal();
      const restarts = wal && next?.restartsSince(wal);
      const isFinished = restarts === 1 && (yield* wal!.finish(this));
      file.drain();
      if (file.atWalRemoval !== undefined) continue;
      // Give up if a commit may have been missed. A commit can vanish from the WAL unread only through a checkpoint,
      // which shows as a write to the main file.
      if (restarts === 0 || (!isFinished && file.writes !== this.#explainedWrites)) return false;
      this.#wal = next;
      this.#readWalWrites = -1;
      if (next === undefined) return true;
    }
  }

  /**
   * Handles the removal of the log when the last connection closes. Only the log's pages are rehashed, in case it was
   * deleted without a checkpoint.
   */
  *#finishRemovedWal({ writes, walWrites, writesBeforeWal }: WalRemoval): Steps<boolean> {
    // A WAL that was never read still contains all new commits if no checkpoint wrote to the main file before the WAL's
    // last write.
    const isWhole = this.file.hasEarlyWal && writesBeforeWal === this.#explainedWrites;
    if (this.#wal === undefined) this.#readWalWrites = -1;
    const wal = this.#wal ?? (isWhole ? this.#openWal() : undefined);
    if (wal !== undefined) {
      if (walWrites !== this.#readWalWrites && !(yield* wal.follow(this))) return false;
      this.#wal = undefined;
      this.#explainedWrites = writes;
      this.#knownBlocks = 0;
      this.resize(fstatSync(this.file.fd()).size);
      for (const index of wal.offsets.keys()) this.setHash(index, UNKNOWN_HASH);
    }
    this.file.forgetWal();
    return true;
  }

  #openWal(): WalReader | undefined {
    const wal = WalReader.open(() => this.file.logFd("-wal"));
    this.#hasSeenWal ||= wal !== undefined;
    return wal?.pageBytes === this.blockBytes ? wal : undefined;
  }

  /**
   * Whether a write transaction may be open. An exclusive lock alone does not prove that: with
   * `locking_mode=EXCLUSIVE`, SQLite keeps the lock, and the WAL or an emptied journal, between transactions.
   */
  #mayBeInTransaction(): boolean {
    const { file } = this;
    if (lockOn(file.fd(), DATABASE_LOCK) !== "exclusive") return false;
    file.isUsedBySqlite = true;
    file.drain();
    const journalFd = file.logFd("-journal");
    if (JournalReader.open(() => journalFd) !== undefined) return true;
    // A journal that nobody has open is left from an earlier journal mode, and says nothing of this lock.
    if (journalFd !== undefined && isOpenForWriting(journalFd) !== false) return false;
    return file.logFd("-wal") === undefined || !usesWal(file.fd());
  }
}
