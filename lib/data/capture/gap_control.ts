import { closeSync, constants, openSync, type Stats, unlinkSync, writeSync } from "node:fs";
import { KIB, MIB, SECOND, tolerating } from "../../base/mod.ts";
import { type ByteRange, lockOn, tryLockShared } from "../../host/sys/file_events/mod.ts";
import { readAt } from "./confined_folder.ts";
import { DATABASE_LOCK, HEADER, isDatabase } from "./database_image.ts";
import type { FileAccess } from "./file_access.ts";
import type { Steps } from "./steps.ts";

/** https://sqlite.org/walformat.html#wal_locks */
const BACKFILL_LOCK: ByteRange = [123, 1];
const CONNECTION_LOCK: ByteRange = [128, 1];
const WAL_VERSION = 2;
/** Hashing a smaller database takes less time than a commit. */
const SWITCH_BYTES_MIN = 256 * KIB;
const SWITCH_AFTER_BYTES = 16 * MIB;
const KEEP_OPEN_BYTES_MIN = 16 * MIB;
const KEEP_OPEN_AFTER_BYTES = 512 * MIB;
const KEEP_OPEN_IDLE_MS = 2 * SECOND;
const GAPS_MIN = 4;
/** After so many failed attempts in a row, the program writes faster than the file can be hashed. */
const STARVED_ATTEMPTS = 16;
const CHECKPOINT_DELAY_MS = 50;

/**
 * Acts on a database whose gaps cost too much. Others are never touched, and no measure takes a write lock.
 * - With a rollback journal each commit is a gap, so the database is switched to WAL.
 * - With a connection for each request, each close deletes the log. So the locks of an idle connection are held while that goes on.
 * - If the log restarts faster than it is read, checkpoints are held off like by a reader, until the file has been hashed.
 */
export class GapControl {
  /** Of the gaps since the last measure. With WAL, a pause also resets them. */
  #cost = { gaps: 0, bytes: 0, walRemovals: 0 };
  #lastGapMs = 0;
  #wasWal = false;
  /** The program sets the journal mode back, which fails beside another connection. */
  #hasLeftWal = false;
  readonly #locks = new Map<ByteRange, number>();
  /** The log as it was last seen while the database was kept open. */
  #keptLog: Stats | undefined;
  #keptAtRemovals = 0;
  #walWrites = 0;
  #writtenAtMs = 0;
  #hashedAtMs = 0;

  constructor(private readonly file: FileAccess) {}

  /** `failures` counts the attempts since the image was last complete. */
  *onGap(size: number, failures: number): Steps {
    const { file } = this;
    if (file.context.hasProgramEnded || !isDatabase(file.fd())) return;
    const isWal = readAt(file.fd(), HEADER.versions, 1)[0] === WAL_VERSION;
    if (isWal !== this.#wasWal || (isWal && failures === 0 && performance.now() - this.#lastGapMs > 10 * SECOND)) {
      this.#resetCost();
    }
    this.#hasLeftWal ||= this.#wasWal && !isWal && file.walRemovals > 0;
    [this.#wasWal, this.#lastGapMs] = [isWal, performance.now()];
    const cost = this.#cost;
    cost.gaps++;
    cost.bytes += size;
    const isStarved = failures >= STARVED_ATTEMPTS;
    if (!isWal) {
      const isCostly = size >= SWITCH_BYTES_MIN && cost.gaps >= GAPS_MIN && cost.bytes >= SWITCH_AFTER_BYTES;
      file.isUsedBySqlite ||= lockOn(file.fd(), DATABASE_LOCK) !== undefined;
      if (file.isUsedBySqlite && ((isCostly && !this.#hasLeftWal) || isStarved)) yield* this.#switchToWal(isStarved);
    } else if (file.walRemovals - cost.walRemovals >= GAPS_MIN) {
      const isCostly = size >= KEEP_OPEN_BYTES_MIN && cost.gaps >= GAPS_MIN && cost.bytes >= KEEP_OPEN_AFTER_BYTES;
      if ((isCostly || isStarved) && !this.#hasLeftWal) this.#keepOpen();
    } else if (failures >= GAPS_MIN) {
      this.#unlock(BACKFILL_LOCK);
      this.#lock("-shm", BACKFILL_LOCK);
      this.#hashedAtMs = Infinity;
    }
  }

  /** The attempts to hash the file have ended. */
  onHashed(): void {
    this.#hashedAtMs = Math.min(this.#hashedAtMs, performance.now());
  }

  /** Releases the locks that are no longer needed. Returns whether any is left. */
  tick(): boolean {
    const nowMs = performance.now();
    if (this.file.walWrites !== this.#walWrites) [this.#walWrites, this.#writtenAtMs] = [this.file.walWrites, nowMs];
    if (this.#locks.has(DATABASE_LOCK)) this.#keptLog = this.file.context.folder.stat(`${this.file.path}-wal`);
    if (nowMs - this.#hashedAtMs > CHECKPOINT_DELAY_MS) this.#unlock(BACKFILL_LOCK);
    if (nowMs - this.#writtenAtMs > KEEP_OPEN_IDLE_MS) this.release();
    // Without this lock each connection would rebuild `-shm`, and the log would never restart.
    if (this.#locks.has(DATABASE_LOCK)) this.#lock("-shm", CONNECTION_LOCK);
    return this.#locks.size > 0;
  }

  release(): void {
    for (const range of [BACKFILL_LOCK, CONNECTION_LOCK, DATABASE_LOCK]) this.#unlock(range);
  }

  /**
   * The main file was deleted or replaced. SQLite would apply the log that was kept to the next file of this name. A log stays if it
   * may belong to that file: if it has changed, or the file is in use.
   */
  removeKeptLog(): void {
    const [{ path, walRemovals, context: { folder } }, kept] = [this.file, this.#keptLog];
    if (kept === undefined || walRemovals !== this.#keptAtRemovals) return;
    const fd = folder.openFile(path);
    try {
      const log = folder.stat(`${path}-wal`);
      if (log?.ino !== kept.ino || log.ctimeMs !== kept.ctimeMs) return;
      if (fd !== undefined && lockOn(fd, DATABASE_LOCK) !== undefined) return;
      // The next connection rebuilds `-shm`.
      this.release();
      folder.at(`${path}-wal`, unlinkSync);
    } finally {
      if (fd !== undefined) closeSync(fd);
    }
  }

  #keepOpen(): void {
    this.#keptAtRemovals = this.file.walRemovals;
    this.#writtenAtMs = performance.now();
    if (this.#lock("", DATABASE_LOCK)) this.#resetCost();
  }

  /** Changes the header as `PRAGMA journal_mode=WAL` does. A transaction that overwrites it only undoes the switch. */
  *#switchToWal(isStarved: boolean): Steps {
    const { file } = this;
    if (file.locksByFolder) return;
    const fd = tolerating(
      ["EACCES", "EROFS"],
      () => openSync(`/proc/self/fd/${file.fd()}`, constants.O_RDWR | constants.O_NONBLOCK),
    );
    if (fd === undefined) return;
    try {
      const header = readAt(fd, 0, HEADER.length);
      if (header.length < HEADER.length) return;
      header.fill(WAL_VERSION, HEADER.versions, HEADER.versions + 2);
      const hasPageCount = header.readUInt32BE(HEADER.changeCounter) === header.readUInt32BE(HEADER.validFor);
      // Connections drop their caches when the counter differs. The step is one that no concurrent commits add up to.
      header.writeUInt32BE(header.readUInt32BE(HEADER.changeCounter) + 2 ** 16 >>> 0, HEADER.changeCounter);
      const lock = lockOn(fd, DATABASE_LOCK);
      if (lock === "shared" || (lock === "exclusive" && !isStarved)) return;
      writeSync(fd, header, HEADER.versions, HEADER.pageCount - HEADER.versions, HEADER.versions);
      if (hasPageCount) writeSync(fd, header, HEADER.changeCounter, 4, HEADER.validFor);
    } finally {
      closeSync(fd);
    }
    // A transaction may have read the old header just now. It must not write to the main file once another one uses a log.
    for (
      const endMs = performance.now() + SECOND;
      performance.now() < endMs && lockOn(file.fd(), DATABASE_LOCK) === "shared";
      yield
    ) {
      if (file.context.folder.stat(`${file.path}-wal`) !== undefined) return this.#keepOpen();
    }
  }

  #resetCost(): void {
    this.#cost = { gaps: 0, bytes: 0, walRemovals: this.file.walRemovals };
  }

  #lock(suffix: string, range: ByteRange): boolean {
    if (this.#locks.has(range)) return true;
    const fd = this.file.isReplaced ? undefined : this.file.context.folder.openFile(this.file.path + suffix);
    if (fd === undefined) return false;
    if (tryLockShared(fd, range)) this.#locks.set(range, fd);
    else closeSync(fd);
    this.file.context.announce(this.file.path);
    return this.#locks.has(range);
  }

  #unlock(range: ByteRange): void {
    const fd = this.#locks.get(range);
    if (this.#locks.delete(range)) closeSync(fd!);
  }
}
