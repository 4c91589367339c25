import { closeSync, constants, openSync, writeSync } from "node:fs";
import { KIB, MIB, SECOND, tolerating } from "../../base/mod.ts";
import {
  type ByteRange,
  ExpiringLease,
  lockOn,
  tryLeaseShared,
  tryLockShared,
} from "../../host/sys/file_events/mod.ts";
import { readAt } from "./confined_folder.ts";
import { DATABASE_LOCK, HEADER, isDatabase, RESERVED_LOCK, usesWal, WAL_VERSION } from "./database_file.ts";
import type { FileAccess } from "./file_access.ts";
import { JournalDelay } from "./journal_lease.ts";
import { OrphanedLog } from "./orphaned_log.ts";
import { RehashControl } from "./rehash_control.ts";
import type { Steps } from "./steps.ts";

/** The byte range of the lock that holds off checkpoints; see https://sqlite.org/walformat.html#wal_locks */
const BACKFILL_LOCK: ByteRange = [123, 1];
/**
 * The minimum size of a database for which rehashing it after a missed write (a gap) can count as costly. Hashing a
 * smaller database is faster than a commit.
 */
const COSTLY_BYTES_MIN = 256 * KIB;
const COSTLY_TOTAL_BYTES = 16 * MIB;
const GAPS_MIN = 4;
/** The number of consecutive failed attempts that shows that the program writes faster than the file can be hashed. */
const STARVED_ATTEMPTS = 16;
/** How long locks are kept after hashing, so that readers can copy the hashed pages. */
const HOLD_AFTER_HASH_MS = 50;
const LEASE_TRY_MS = 20;
/**
 * How long a reader waits for a pause between commits with a rollback journal before it forces one. Callers that wait
 * for their answers usually cause a pause earlier.
 */
const PAUSE_WAIT_MS = 200;
/**
 * The maximum time to hold a file lease, which blocks the program. A worker that blocks for much longer counts as hung.
 */
const LEASE_MS_MAX = 3 * SECOND;
/**
 * How long Cell takes no new kernel file lease on a database after a lease timed out before the database was hashed.
 */
const LEASE_PAUSE_MS = 30 * SECOND;
const GUARD_MS = 10 * SECOND;
/** For how long after its last connection closed the program is expected to reopen a database. */
const RECONNECT_MS = 2 * SECOND;

/**
 * Takes countermeasures for a database with costly gaps, which are writes that force it to be rehashed. No measure
 * takes a write lock or blocks the last connection's checkpoint, since the program may rename or replace the main file
 * right afterwards.
 * - Without WAL each commit is a gap. If the commits leave no time to read, the next transaction waits. The database is
 *   switched to WAL only if the user has asked for that.
 * - With a connection for each request, each close deletes the log. So the next log is created and opened before the
 *   program needs it.
 * - If logs still end before they are read, checkpoints and new connections wait until the file has been hashed.
 */
export class GapControl {
  /**
   * Renames or deletes the WAL when the program renames or deletes the database. Set once Cell has switched the
   * database to WAL mode.
   */
  orphanedLog: OrphanedLog | undefined;
  /** Set while the database is not in WAL mode. */
  rehash: RehashControl | undefined;
  /** The accumulated cost of rehashing the database after missed writes (gaps), since its journal mode last changed. */
  #cost = { gaps: 0, bytes: 0, walRemovals: 0 };
  #wasWal = false;
  /**
   * Whether the program has switched the database out of WAL mode. Cell then avoids switching it to WAL again, because
   * the program's switch back fails while another connection is open.
   */
  #hasLeftWal = false;
  readonly #locks = new Map<ByteRange, number>();
  #lease: ExpiringLease | undefined;
  /** Set from the first attempt to lease the journal until the readers are done. */
  #delay: JournalDelay | undefined;
  #walRemovals = 0;
  #walRemovedAtMs = -Infinity;
  #hashedAtMs = 0;
  #leasedAtMs = 0;
  #leaseExpiredAtMs = -Infinity;
  #guard: { readonly walRemovals: number; readonly untilMs: number } | undefined;

  constructor(private readonly file: FileAccess) {}

  /** Whether the database is slow to copy, and WAL mode would help. */
  get isSlow(): boolean {
    return this.rehash?.isSlow === true && !this.file.locksByFolder;
  }

  /** Whether no countermeasure is running, or has left anything to undo. */
  get isIdle(): boolean {
    return this.#locks.size === 0 &&
      [this.#lease, this.#delay, this.#guard, this.rehash, this.orphanedLog].every((one) => one === undefined);
  }

  get isDelayingProgram(): boolean {
    return this.#lease !== undefined;
  }

  /**
   * Records a gap (a write that forces the database to be rehashed), and takes countermeasures if needed. `failures`
   * counts the hashing attempts since the last successful one.
   */
  *onGap(size: number, failures: number): Steps {
    const { file } = this;
    if (file.context.hasProgramEnded || !isDatabase(file.fd())) return;
    const isWal = usesWal(file.fd());
    if (isWal !== this.#wasWal) this.#cost = { gaps: 0, bytes: 0, walRemovals: file.walRemovals };
    this.#hasLeftWal ||= this.#wasWal && !isWal && file.walRemovals > 0;
    this.#wasWal = isWal;
    if (isWal) this.rehash?.stop();
    this.rehash = isWal ? undefined : this.rehash ?? new RehashControl(file);
    const cost = this.#cost;
    cost.gaps++;
    cost.bytes += size;
    const isCostly = size >= COSTLY_BYTES_MIN && cost.gaps >= GAPS_MIN && cost.bytes >= COSTLY_TOTAL_BYTES;
    const isStarved = failures >= STARVED_ATTEMPTS;
    const reconnects = isWal && file.walRemovals - cost.walRemovals >= GAPS_MIN;
    file.createsWal = reconnects && isCostly && !this.#hasLeftWal;
    if (!isWal) {
      this.#unlockAll();
      if (!file.context.maySwitchToWal()) return;
      file.isUsedBySqlite ||= lockOn(file.fd(), DATABASE_LOCK) !== undefined;
      if (file.isUsedBySqlite && ((isCostly && !this.#hasLeftWal) || isStarved)) yield* this.#switchToWal(isStarved);
    } else if (failures >= GAPS_MIN) {
      this.#hashedAtMs = Infinity;
      this.#unlock(BACKFILL_LOCK);
      this.#lock("-shm", BACKFILL_LOCK);
      if (reconnects) yield* this.#takeLease(() => this.#tryLeaseDatabase(), LEASE_TRY_MS);
    }
  }

  /** Delays the program's next transaction, if commits with a rollback journal have kept a reader waiting for long. */
  *onInterrupted(waitedMs: number): Steps {
    const { file, rehash } = this;
    const usesJournal = performance.now() - (file.journalWrittenAtMs ?? -Infinity) < PAUSE_WAIT_MS;
    if (waitedMs < PAUSE_WAIT_MS || !usesJournal || file.context.hasProgramEnded || usesWal(file.fd())) return;
    yield* this.#takeLease(() => (this.#delay ??= new JournalDelay(file)).tryLease(), PAUSE_WAIT_MS);
    if (this.isDelayingProgram) rehash?.onProgramDelayed();
  }

  /** Records that the attempts to hash the file have ended. */
  onHashed(): void {
    this.#hashedAtMs = Math.min(this.#hashedAtMs, performance.now());
    // A switch to WAL need not cause another gap.
    if (this.rehash !== undefined && usesWal(this.file.fd())) this.rehash = void this.rehash.stop();
  }

  /** Ends a lease on the journal at once, because the program is waiting. */
  onReadersDone(): void {
    if (!this.#wasWal) this.#endLease();
    this.#delay = undefined;
  }

  /** Releases the locks that are no longer needed. Returns whether the database has to be polled again soon. */
  tick(): boolean {
    const { walRemovals, createsWal } = this.file;
    const nowMs = performance.now();
    if (walRemovals !== this.#walRemovals) {
      this.#walRemovals = walRemovals;
      this.#walRemovedAtMs = nowMs;
    }
    const isHashed = nowMs - this.#hashedAtMs > HOLD_AFTER_HASH_MS;
    if (isHashed) this.#unlock(BACKFILL_LOCK);
    const isExpired = this.#lease !== undefined && nowMs - this.#leasedAtMs > LEASE_MS_MAX;
    if (isExpired && this.#hashedAtMs === Infinity) this.#leaseExpiredAtMs = nowMs;
    if (this.isDelayingProgram && (isHashed || isExpired)) this.#delay = void this.#endLease();
    if (this.isDelayingProgram && this.#delay?.blocksOtherWriters) this.#endLease();
    this.#guardSwitch();
    this.orphanedLog?.observe();
    return this.#locks.size > 0 || this.#lease !== undefined ||
      (createsWal && nowMs - this.#walRemovedAtMs < RECONNECT_MS);
  }

  release(): void {
    this.rehash?.stop();
    this.#endLease();
    this.#unlockAll();
  }

  #unlockAll(): void {
    this.#guard = undefined;
    for (const lock of this.#locks.keys()) this.#unlock(lock);
  }

  /** Repeats `tryLease` for up to `tryMs`, and holds its lease until shortly after the database has been hashed. */
  *#takeLease(tryLease: () => number | undefined, tryMs: number): Steps {
    if (performance.now() - this.#leaseExpiredAtMs < LEASE_PAUSE_MS) return;
    for (const endMs = performance.now() + tryMs; this.#lease === undefined && performance.now() < endMs; yield) {
      this.file.drain();
      const fd = tryLease();
      if (fd === undefined) continue;
      this.#lease = new ExpiringLease(fd, LEASE_MS_MAX);
      this.#leasedAtMs = performance.now();
      this.#hashedAtMs = Infinity;
      this.file.context.announce(this.file.path);
    }
  }

  /**
   * Tries to take a kernel file lease on the database, which succeeds only at a moment between the program's SQLite
   * connections. The program's next connection then blocks in `open` instead of failing with SQLITE_BUSY.
   */
  #tryLeaseDatabase(): number | undefined {
    const fd = this.#open("");
    return fd === undefined || tryLeaseShared(fd) ? fd : void closeSync(fd);
  }

  #endLease(): void {
    this.#lease?.[Symbol.dispose]();
    this.#lease = undefined;
  }

  /**
   * Switches the database to WAL mode by editing its header, as `PRAGMA journal_mode=WAL` does. If a concurrent
   * transaction overwrites the header, only the switch is lost.
   */
  *#switchToWal(isStarved: boolean): Steps {
    const { file } = this;
    if (file.locksByFolder) return;
    // EAGAIN means that a lease has not ended yet. The next gap tries again.
    const fd = tolerating(
      ["EACCES", "EROFS", "EAGAIN"],
      () => openSync(`/proc/self/fd/${file.fd()}`, constants.O_RDWR | constants.O_NONBLOCK),
    );
    if (fd === undefined) return;
    try {
      const header = readAt(fd, 0, HEADER.length);
      if (header.length < HEADER.length) return;
      header.fill(WAL_VERSION, HEADER.versions, HEADER.versions + 2);
      const hasPageCount = header.readUInt32BE(HEADER.changeCounter) === header.readUInt32BE(HEADER.validFor);
      // Connections drop their caches when the change counter differs. The increment is too large for concurrent
      // commits to reach the same value.
      header.writeUInt32BE(header.readUInt32BE(HEADER.changeCounter) + 2 ** 16 >>> 0, HEADER.changeCounter);
      const lock = lockOn(fd, DATABASE_LOCK);
      if (lock === "shared" || (lock === "exclusive" && !isStarved)) return;
      writeSync(fd, header, HEADER.versions, HEADER.pageCount - HEADER.versions, HEADER.versions);
      if (hasPageCount) writeSync(fd, header, HEADER.changeCounter, 4, HEADER.validFor);
    } finally {
      closeSync(fd);
    }
    const isFirst = this.orphanedLog === undefined;
    this.orphanedLog ??= new OrphanedLog(file.context.folder, file.path);
    const { walRemovals } = file;
    const endMs = performance.now() + SECOND;
    for (; !this.#guard && performance.now() < endMs && lockOn(file.fd(), DATABASE_LOCK) === "shared"; yield) {
      if (file.context.folder.stat(`${file.path}-shm`) === undefined) continue;
      this.#guard = { walRemovals, untilMs: performance.now() + GUARD_MS };
      this.#guardSwitch();
    }
    if (isFirst) file.context.log(`switching ${JSON.stringify(file.path)} to WAL, so that only its changes are read`);
  }

  /**
   * Holds locks after the switch to WAL, because a transaction may have read the old header just before it. That
   * transaction must not write to the main file once another one uses the WAL. Only such a transaction needs the
   * RESERVED lock, so this blocks that lock. If the transaction already holds it, a SHARED lock stops its commit.
   */
  #guardSwitch(): void {
    if (this.#guard === undefined) return;
    // Release the locks once the WAL has been removed. SQLite removes it only when no other transaction is open, so no
    // transaction with the old header remains.
    if (this.file.walRemovals !== this.#guard.walRemovals || performance.now() > this.#guard.untilMs) this.release();
    else if (this.#lock("", RESERVED_LOCK)) this.#unlock(DATABASE_LOCK);
    else this.#lock("", DATABASE_LOCK);
  }

  #open(suffix: string): number | undefined {
    return this.file.isReplaced ? undefined : this.file.context.folder.openFile(this.file.path + suffix);
  }

  #lock(suffix: string, lock: ByteRange): boolean {
    if (this.#locks.has(lock)) return true;
    const fd = this.#open(suffix);
    if (fd === undefined) return false;
    if (tryLockShared(fd, lock)) this.#locks.set(lock, fd);
    else closeSync(fd);
    this.file.context.announce(this.file.path);
    return this.#locks.has(lock);
  }

  #unlock(lock: ByteRange): void {
    const fd = this.#locks.get(lock);
    if (this.#locks.delete(lock)) closeSync(fd!);
  }
}
