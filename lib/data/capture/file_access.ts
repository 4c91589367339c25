import { type BigIntStats, close, closeSync, constants, fstatSync, openSync, unlinkSync } from "node:fs";
import { MIB, SECOND, tolerating } from "../../base/mod.ts";
import { IN, type ProcessFiles } from "../../host/sys/file_events/mod.ts";
import { descriptorLimit } from "../../host/sys/mod.ts";
import { isKeyPath } from "../watch/mod.ts";
import type { ConfinedFolder } from "./confined_folder.ts";
import { usesWal } from "./database_file.ts";
import type { ProgramPause } from "./program_pause.ts";
import type { WriteLogs } from "./write_logs.ts";

/** The inotify events after which a name refers to a different file, or to none. */
export const NAME_EVENTS: number = IN.CREATE | IN.DELETE | IN.MOVED_FROM | IN.MOVED_TO;
/** The maximum number of files kept open. Each has up to three descriptors. */
export const OPEN_FILES_MAX = 64;
/** The maximum for the databases of keys, whose worker keeps as many open. Opening one costs more than reading a commit. */
export const OPEN_KEYS_MAX = 1024;
/** Keys go beyond `OPEN_FILES_MAX` only while the process uses less than this share of its descriptors. */
const DESCRIPTORS_SHARE_MAX = 1 / 4;
/** Up to this many files of a folder stay open even when idle. */
export const IDLE_FILES_MAX = 8;
/** Further files are closed after they were not read for this long. */
export const IDLE_MS: number = 2 * SECOND;

type Suffix = "" | "-wal" | "-journal";

/** The state that the files of a capture share. */
export interface FileContext {
  readonly folder: ConfinedFolder;
  /** The files that have descriptors, the oldest first. */
  readonly opened: Set<FileAccess>;
  /** The files whose changes cannot be copied at the moment. */
  readonly unsettled: ReadonlySet<FileAccess>;
  readonly processes: ProcessFiles;
  readonly writeLogs: WriteLogs;
  /** Set with `CaptureOptions.mayPause`. */
  readonly pause: ProgramPause | undefined;
  readonly hasProgramEnded: boolean;
  /** See `Capture.onProgramEnd`. False while the program runs. */
  readonly mayMixStates: boolean;
  /** The sum of the files' `blocks`. */
  blocks: number;
  /** Whether the user has asked for the switch of busy databases to WAL mode. */
  readonly maySwitchToWal: () => boolean;
  /** Whether the program can change a file through a mapping. */
  isMapped(file: FileAccess): boolean;
  /** Delivers the pending inotify events. */
  drain(): void;
  /** Tells the readers and the next poll that a path may have changed. */
  announce(path: string): void;
  log(line: string): void;
}

/** The numbers of writes to a database and to its WAL at the moment when the WAL was removed. */
export interface WalRemoval {
  readonly writes: number;
  readonly walWrites: number;
  /** The number of writes to the main file before the last write to the log. */
  readonly writesBeforeWal: number;
}

/** Thrown if a path no longer refers to the file that was being read. */
export class FileReplaced extends Error {}

/**
 * The descriptors of a file and of its SQLite WAL and journal, and counts of their inotify events. Do not keep a
 * descriptor across a `yield`, since it may be closed meanwhile.
 */
export class FileAccess {
  /** Whether the file was replaced, removed or paged out, so that this object no longer receives its events. */
  isReplaced = false;
  /**
   * Whether the program locks by creating the folder NAME.lock, as SQLite in WebAssembly does. It then cannot open a
   * database in WAL mode.
   */
  locksByFolder = false;
  /** Whether a journal or a lock has been seen. If not, the program may only be storing a database's bytes here. */
  isUsedBySqlite = false;
  /** The number of block hashes for which the file's image has allocated memory. */
  blocks = 0;
  writes = 0;
  walWrites = 0;
  walRemovals = 0;
  /** When a write to the rollback journal was last noticed. */
  journalWrittenAtMs: number | undefined;
  /** The write counts when the log was first removed. That log's descriptor stays open until `forgetWal`. */
  atWalRemoval: WalRemoval | undefined;
  /**
   * Whether `openWalEarly` creates a missing log. SQLite treats an empty log as absent, and then writes to the same
   * file.
   */
  createsWal = false;
  /** Whether the WAL's descriptor is known to have been opened before the program removed that WAL. */
  hasEarlyWal = false;
  #writesBeforeWal = -1;
  /** Whether the WAL has been written since it was last removed. */
  #hasWrittenWal = false;
  #usedAtMs = 0;
  #fds: { [suffix in Suffix]?: number | undefined } = {};

  constructor(readonly context: FileContext, readonly path: string) {}

  /** Whether the file has no descriptors, and no WAL that the program has written or is expected to. */
  protected get isClosed(): boolean {
    return !this.context.opened.has(this) && !this.#hasWrittenWal && !this.createsWal;
  }

  /** Whether an event or a lock has shown that SQLite uses the file. */
  protected get hasTracesOfSqlite(): boolean {
    return this.locksByFolder || this.isUsedBySqlite || this.walWrites > 0 || this.walRemovals > 0;
  }

  /** Returns the main file's descriptor, opening it if needed. Throws FileReplaced. */
  fd(): number {
    this.#usedAtMs = performance.now();
    if (this.#fds[""] !== undefined) return this.#fds[""];
    const fd = this.#open("");
    this.context.drain();
    if (fd !== undefined && !this.isReplaced) return fd;
    this.close();
    throw new FileReplaced();
  }

  /** Returns the main file's status, if the file is open and still has a name. That saves resolving its path. */
  openStatus(): BigIntStats | undefined {
    const found = this.#fds[""] === undefined ? undefined : fstatSync(this.#fds[""], { bigint: true });
    return found?.nlink === 0n ? undefined : found;
  }

  logFd(suffix: Exclude<Suffix, "">): number | undefined {
    // A journal that `JournalDelay` has leased cannot be opened, and has no records.
    return this.#fds[suffix] ?? tolerating(suffix === "-journal" ? ["EAGAIN"] : [], () => this.#open(suffix));
  }

  closeJournal(): void {
    this.#close("-journal");
  }

  /**
   * Opens the WAL before it has commits, so that they can still be read after the program has removed it. Throws
   * FileReplaced.
   */
  openWalEarly(): void {
    if (this.hasEarlyWal) return;
    if (this.createsWal && !this.context.hasProgramEnded) this.#createWal();
    if (this.logFd("-wal") === undefined) return;
    this.drain();
    this.hasEarlyWal = this.atWalRemoval === undefined;
  }

  /** Removes the log that `openWalEarly` has created, if the database is gone. */
  removeEmptyWal(): void {
    const { path, context: { folder } } = this;
    if (!this.createsWal || folder.stat(`${path}-wal`)?.size !== 0 || folder.stat(path) !== undefined) return;
    folder.at(`${path}-wal`, unlinkSync);
  }

  /** Processes pending events to update the write counts. Throws FileReplaced. */
  drain(): void {
    this.context.drain();
    if (this.isReplaced) throw new FileReplaced();
  }

  /**
   * Handles an event of the database's `-wal`, `-shm` or `-journal` file. Returns whether the database has to be
   * checked.
   */
  onSideEvent(suffix: string, mask: number): boolean {
    if (suffix === "-journal") this.isUsedBySqlite = true;
    if (suffix === "-journal" && mask & IN.MODIFY) this.journalWrittenAtMs = performance.now();
    if (suffix === "-journal" && mask & NAME_EVENTS) this.#close(suffix);
    if (suffix !== "-wal") return suffix === "-journal";
    if (mask & (IN.DELETE | IN.MOVED_FROM | IN.MOVED_TO)) {
      this.atWalRemoval ??= { writes: this.writes, walWrites: this.walWrites, writesBeforeWal: this.#writesBeforeWal };
      this.walRemovals++;
      this.#hasWrittenWal = false;
    }
    if (!(mask & (IN.MODIFY | IN.MOVED_TO))) return this.createsWal && (mask & IN.DELETE) !== 0;
    this.walWrites++;
    this.#hasWrittenWal = true;
    this.#writesBeforeWal = this.writes;
    return true;
  }

  /** Sets how many blocks this file counts towards the folder's limit. A replaced file counts none. */
  charge(blocks: number): void {
    this.context.blocks -= this.blocks;
    this.blocks = this.isReplaced ? 0 : blocks;
    this.context.blocks += this.blocks;
  }

  forgetWal(): void {
    this.atWalRemoval = undefined;
    this.#close("-wal");
  }

  close(): void {
    for (const suffix of ["", "-wal", "-journal"] as const) this.#close(suffix);
    this.context.opened.delete(this);
  }

  /** Closes the file if it is idle and too many are open. */
  closeIfIdle(nowMs: number): void {
    if (this.context.opened.size > IDLE_FILES_MAX && nowMs - this.#usedAtMs >= IDLE_MS) this.close();
  }

  #createWal(): void {
    const { uid, mode } = fstatSync(this.fd());
    if (uid !== process.getuid!() || !usesWal(this.fd())) return;
    const create = (location: string | Buffer): void =>
      closeSync(openSync(location, constants.O_CREAT | constants.O_EXCL, mode & 0o666));
    tolerating(
      ["EEXIST", "EACCES", "ENOSPC", "EDQUOT", "EROFS"],
      () => this.context.folder.at(`${this.path}-wal`, create),
    );
  }

  #open(suffix: Suffix): number | undefined {
    const { opened, folder } = this.context;
    opened.delete(this);
    opened.add(this);
    try {
      return this.#fds[suffix] = folder.openFile(this.path + suffix);
    } finally {
      if (opened.size > OPEN_FILES_MAX) this.#closeOldest();
    }
  }

  #closeOldest(): void {
    const { opened } = this.context;
    const oldest = opened.values();
    if (this.#lacksDescriptors()) {
      // If only one file were closed, the next key would get its low descriptor and seem to have room. The open keys
      // would then grow until the process has no descriptor left.
      while (opened.size > OPEN_FILES_MAX) oldest.next().value!.close();
    } else if (!isKeyPath(this.path) || opened.size > OPEN_KEYS_MAX) oldest.next().value!.close();
  }

  /** The kernel gives out the lowest free descriptor, so the process has at least as many as that number. */
  #lacksDescriptors(): boolean {
    return Math.max(this.#fds[""] ?? 0, this.#fds["-wal"] ?? 0) >= DESCRIPTORS_SHARE_MAX * descriptorLimit();
  }

  #close(suffix: Suffix): void {
    const fd = this.#fds[suffix];
    if (fd === undefined) return;
    this.#fds[suffix] = undefined;
    if (suffix === "-wal") this.hasEarlyWal = false;
    // The last close of a deleted file frees its blocks, which takes too long for a large file, or after each commit.
    const { nlink, size } = fstatSync(fd);
    if (nlink === 0 && (size > MIB || suffix !== "")) close(fd, () => {});
    else closeSync(fd);
  }
}
