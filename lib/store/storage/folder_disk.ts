import { closeSync, existsSync, mkdirSync, openSync } from "node:fs";
import { constants, type FileHandle, open, readdir, rm, statfs } from "node:fs/promises";
import { dirname, join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { flushDriveCache, restrictToOwner, syncPath, tryLockExclusive } from "../../host/sys/mod.ts";
import type { Disk, DiskFile } from "./disk.ts";
import { refusedByDisk } from "./disk_errors.ts";

const FOLDER_MODE = 0o700;
const FILE_MODE = 0o600;
/** The file that a process locks while it uses the folder. */
export const LOCK_FILE = "lock";

/**
 * A `Disk` on a local folder. After `open`, all I/O runs on the runtime's threads; only `flushDriveCache` blocks the
 * event loop.
 */
export class FolderDisk implements Disk {
  #isClosed = false;

  private constructor(readonly path: string, private readonly lockFd: number) {}

  /**
   * Creates the folder if needed, and locks it. Throws FAILED_PRECONDITION if another process has the lock; other
   * errors are converted by `refusedByDisk`.
   */
  static open(path: string): FolderDisk {
    const fd = openLock(path);
    if (tryLockExclusive(fd)) return new FolderDisk(path, fd);
    closeSync(fd);
    throw new CellError(
      "FAILED_PRECONDITION",
      `opening ${path}: another process works with it. Stop that one, or give this member a folder of its own.`,
    );
  }

  list(): Promise<string[]> {
    return readdir(this.path);
  }

  async open(name: string): Promise<DiskFile> {
    const path = join(this.path, name);
    return new FolderFile(path, await open(path, constants.O_RDWR | constants.O_CREAT, FILE_MODE));
  }

  async read(name: string, offset: number, bytesMax: number): Promise<Uint8Array> {
    await using file = await open(join(this.path, name), "r");
    const { size } = await file.stat();
    const bytes = new Uint8Array(Math.max(0, Math.min(bytesMax, size - offset)));
    for (let done = 0; done < bytes.length;) {
      const { bytesRead } = await file.read(bytes, done, bytes.length - done, offset + done);
      if (bytesRead === 0) return bytes.subarray(0, done);
      done += bytesRead;
    }
    return bytes;
  }

  remove(name: string): Promise<void> {
    return rm(join(this.path, name), { force: true });
  }

  async syncFolder(): Promise<void> {
    await using folder = await open(this.path, "r");
    await folder.sync();
    flushDriveCache(folder.fd);
  }

  async freeBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(this.path);
    return bavail * bsize;
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    closeSync(this.lockFd);
  }
}

function openLock(path: string): number {
  try {
    makeFolder(path);
    restrictToOwner(path);
    return openSync(join(path, LOCK_FILE), "a", FILE_MODE);
  } catch (error) {
    throw refusedByDisk(`opening ${path}`, error);
  }
}

/** Creates a folder and its parents, and syncs them so that they survive a crash. */
function makeFolder(path: string): void {
  const parent = dirname(path);
  if (!existsSync(parent)) makeFolder(parent);
  mkdirSync(path, { recursive: true, mode: FOLDER_MODE });
  syncPath(parent);
}

class FolderFile implements DiskFile {
  /** A second handle to the file, opened with O_DSYNC. */
  #synced: FileHandle | undefined;

  constructor(private readonly path: string, private readonly file: FileHandle) {}

  write(bytes: Uint8Array, offset: number): Promise<void> {
    return writeAll(this.file, bytes, offset);
  }

  /** Uses O_DSYNC, which needs one round trip to an I/O thread instead of two. */
  async writeSynced(bytes: Uint8Array, offset: number): Promise<void> {
    this.#synced ??= await open(this.path, constants.O_WRONLY | constants.O_DSYNC);
    await writeAll(this.#synced, bytes, offset);
    flushDriveCache(this.#synced.fd);
  }

  truncate(length: number): Promise<void> {
    return this.file.truncate(length);
  }

  /** Syncs the file's data, and its length if that has changed. */
  async sync(): Promise<void> {
    await this.file.datasync();
    flushDriveCache(this.file.fd);
  }

  async close(): Promise<void> {
    await this.#synced?.close();
    await this.file.close();
  }
}

async function writeAll(file: FileHandle, bytes: Uint8Array, offset: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    done += (await file.write(bytes, done, bytes.length - done, offset + done)).bytesWritten;
  }
}
