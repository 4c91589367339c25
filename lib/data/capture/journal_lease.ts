import { closeSync, constants, fstatSync, ftruncateSync, openSync } from "node:fs";
import { SECOND, tolerating } from "../../base/mod.ts";
import { lockOn, tryLeaseExclusive, tryLeaseShared } from "../../host/sys/file_events/mod.ts";
import { readAt } from "./confined_folder.ts";
import { HEADER, RESERVED_LOCK } from "./database_file.ts";
import type { FileAccess } from "./file_access.ts";
import { JournalReader } from "./journal_reader.ts";

const { O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_RDWR } = constants;
/** The search for a moment without the write lock ends after it has seen this many commits, or after this time. */
const SEARCH_MAX = { commits: 16, ms: 2 * SECOND };

/**
 * Delays a database's transactions with a kernel file lease on its rollback journal. They then block in `open`, whereas
 * a lock would make them fail with SQLITE_BUSY.
 *
 * Before SQLite takes the write lock, it reads any journal that is not empty, in case a crash has left it. So a journal
 * of one zero byte with an exclusive lease stops every connection there, and none finds the database locked. The next
 * commit removes that file. Cell must not, because the program may be opening it at that moment.
 *
 * A program may leave no moment without the write lock. It then starves a second writer by itself, and a shared lease
 * stops it later, when it opens the journal for writing.
 */
export class JournalDelay {
  readonly #beganAtMs = performance.now();
  /** The values of the database's change counter at the attempts so far. */
  readonly #commits = new Set<string>();
  #isBeforeLock = true;

  constructor(private readonly file: FileAccess) {}

  /** Whether the lease has to end, because a transaction that began before it has taken the write lock. */
  get blocksOtherWriters(): boolean {
    return this.#isBeforeLock && lockOn(this.file.fd(), RESERVED_LOCK) !== undefined;
  }

  /** Returns a descriptor with the lease, which ends when it is closed. Succeeds only between two transactions. */
  tryLease(): number | undefined {
    this.#isBeforeLock &&= performance.now() - this.#beganAtMs < SEARCH_MAX.ms &&
      this.#commits.add(readAt(this.file.fd(), HEADER.changeCounter, 4).toHex()).size <= SEARCH_MAX.commits;
    // A close after opening for writing makes `JournalWatch` miss the running transaction.
    const mayFill = this.#isBeforeLock && !this.file.context.folder.stat(`${this.file.path}-journal`)?.size;
    return tolerating(["EACCES", "EAGAIN", "EISDIR", "ENXIO", "ENOSPC", "EDQUOT", "EROFS"], () => {
      using undo = new DisposableStack();
      const fd = this.#open(mayFill ? O_RDWR : O_RDONLY);
      if (fd === undefined || !this.#lease(undo.adopt(fd, closeSync), mayFill)) return undefined;
      undo.move();
      return fd;
    });
  }

  #open(access: number): number | undefined {
    const { file } = this;
    const { uid, mode } = fstatSync(file.fd());
    if (uid !== process.getuid!()) return undefined;
    file.closeJournal();
    const flags = access | O_CREAT | O_NOFOLLOW | O_NONBLOCK;
    return file.context.folder.at(`${file.path}-journal`, (location) => openSync(location, flags, mode & 0o666));
  }

  #lease(fd: number, mayFill: boolean): boolean {
    if (!(this.#isBeforeLock ? tryLeaseExclusive(fd) : tryLeaseShared(fd))) return false;
    const { nlink, size } = fstatSync(fd);
    // A journal that is closed with its records is about to be removed.
    if (nlink === 0 || (size > 0 && JournalReader.open(() => fd) !== undefined)) return false;
    if (size === 0 && this.#isBeforeLock) {
      if (!mayFill || nlink > 1) return false;
      ftruncateSync(fd, 1);
    }
    return !this.blocksOtherWriters;
  }
}
