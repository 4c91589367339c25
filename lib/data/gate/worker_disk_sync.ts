import { closeSync, constants, fstatSync, fsync, fsyncSync, lstatSync, openSync, readSync } from "node:fs";
import { promisify } from "node:util";
import { CellError, tolerating } from "../../base/mod.ts";
import { type ByteRange, lockOn, systemPath } from "../../host/sys/file_events/mod.ts";
import { syncFileSystem } from "../../host/sys/mod.ts";
import { databaseOf, type WriteWatch } from "../watch/mod.ts";

const WHOLE_FILE: ByteRange = [0, 0];
const SQLITE_SIGNATURE = "SQLite format 3\0";
const GONE = ["ENOENT", "ENOTDIR", "ELOOP"];
/** The number of open descriptors beyond which the file system is synced instead. */
const OPEN_FILES_MAX = 512;
/** The number of attempts to open the changed files while the program renames none. */
const ATTEMPTS_MAX = 4;

/**
 * Makes the changes of the data folder durable from within the worker, whether the program syncs or not. If the changed
 * paths are not all known, it syncs the whole file system, which blocks.
 *
 * Closing any descriptor of a file releases all POSIX locks that this process has on it. So the descriptor of a database
 * or of a locked file stays open until the file is deleted.
 */
export class WorkerDiskSync {
  /** The open descriptors, by device and inode. */
  readonly #opened = new Map<string, number>();
  readonly #inode: bigint;
  #runningSyncs = 0;

  /** An additional thread has no `watch`. */
  constructor(private readonly folder: string, private readonly watch: WriteWatch | undefined) {
    this.#inode = this.#inodeOfFolder();
  }

  /** Syncs all changes so far. Throws the disk's error, and if the folder was deleted or replaced. */
  async sync(): Promise<void> {
    for (const fd of this.#descriptorsToSync()) await promisify(fsync)(fd);
  }

  /** Like `sync`, but blocks. */
  syncBlocking(): void {
    for (const fd of this.#descriptorsToSync()) fsyncSync(fd);
  }

  *#descriptorsToSync(): Generator<number, void, void> {
    this.#runningSyncs++;
    try {
      const descriptors = tolerating(["EACCES", "EAGAIN", "EMFILE"], () => this.#openChanged());
      if (descriptors === undefined) syncFileSystem(this.folder);
      else yield* descriptors;
      if (this.#inodeOfFolder() !== this.#inode) throw new CellError("DATA_LOSS", `${this.folder} was replaced`);
    } finally {
      if (--this.#runningSyncs === 0) this.#closeUnlocked();
    }
  }

  /** Opens the changed files and folders. Returns undefined if they are not all known. */
  #openChanged(): number[] | undefined {
    const { watch } = this;
    for (let attempt = 0; watch !== undefined && attempt < ATTEMPTS_MAX; attempt++) {
      const renames = watch.countRenames();
      const paths = watch.unsynced.list();
      if (paths === undefined || this.#opened.size > OPEN_FILES_MAX) return undefined;
      // A database comes after its log, because a checkpoint moves commits from the log to the database.
      const databases = new Set(paths.flatMap((path) => databaseOf(path) ?? []));
      const descriptors = [...paths.filter((path) => !databases.has(path)), ...databases]
        .flatMap((path) => tolerating(GONE, () => this.#open(`${this.folder}/${path}`)) ?? []);
      if (watch.countRenames() === renames) return descriptors;
    }
    return undefined;
  }

  #open(path: string): number | undefined {
    const stats = lstatSync(systemPath(path), { bigint: true });
    if (!stats.isFile() && !stats.isDirectory()) return undefined;
    const known = this.#opened.get(`${stats.dev} ${stats.ino}`);
    if (known !== undefined) return known;
    const fd = openSync(systemPath(path), constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW);
    // Another file may have taken the name meanwhile.
    const { dev, ino } = fstatSync(fd, { bigint: true });
    this.#opened.set(`${dev} ${ino}`, fd);
    return fd;
  }

  #closeUnlocked(): void {
    for (const [identity, fd] of this.#opened) {
      if (mayBeLocked(fd)) continue;
      this.#opened.delete(identity);
      closeSync(fd);
    }
  }

  #inodeOfFolder(): bigint {
    return lstatSync(`${this.folder}/.`, { bigint: true }).ino;
  }
}

/** Whether a file is locked, or is a database, which another thread may lock at any moment. */
function mayBeLocked(fd: number): boolean {
  const stats = fstatSync(fd);
  if (!stats.isFile() || stats.nlink === 0) return false;
  const head = Buffer.alloc(SQLITE_SIGNATURE.length);
  readSync(fd, head, 0, head.length, 0);
  return head.toString("latin1") === SQLITE_SIGNATURE || lockOn(fd, WHOLE_FILE) !== undefined;
}
