import { closeSync, existsSync, lstatSync, readdirSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { CellError, orElse } from "../../base/mod.ts";
import { openLocked } from "../../host/home/mod.ts";
import { TemporaryFolder } from "./temporary_folder.ts";

const LOCK = "lock";
/** What a backup may have in its folder: nothing with another name in it is removed. */
const OURS = /^(?:lock|backup|state\.db|copy)(?:-wal|-shm|-journal)?$/;
/** Behind the name of the file. Earlier versions had six letters there. */
const SUFFIX = /^\.new-(?:[A-Za-z0-9]{6}|[0-9a-f-]{36})$/;
/** Another backup to the same file may take a new folder for one that was left, before it is locked. */
const ATTEMPTS_MAX = 10;

/**
 * The folder beside a backup's place in which the backup is made. It is removed when this process ends in any way. Where that
 * failed, as in a loss of power, the next backup to the same file removes it: its lock says whether it is still used.
 */
export class StagingFolder implements AsyncDisposable {
  private constructor(private readonly folder: TemporaryFolder, private readonly lockFd: number | undefined) {}

  /** Removes what interrupted backups to `file` have left, and makes a folder. */
  static async beside(file: string): Promise<StagingFolder> {
    removeAbandoned(file);
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const folder = new TemporaryFolder(`${file}.new-`);
      const lock = lockOf(folder.path);
      if (typeof lock === "number") return new StagingFolder(folder, lock);
      if (lock === "unknown" && existsSync(folder.path)) return new StagingFolder(folder, undefined);
      await folder[Symbol.asyncDispose]();
    }
    throw new CellError("UNAVAILABLE", "other backups to this file begin all the time");
  }

  get path(): string {
    return this.folder.path;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.folder[Symbol.asyncDispose]();
    if (this.lockFd !== undefined) closeSync(this.lockFd);
  }
}

function removeAbandoned(file: string): void {
  const [folder, name] = [dirname(file), basename(file)];
  for (const found of readdirSync(folder)) {
    if (!found.startsWith(name) || !SUFFIX.test(found.slice(name.length))) continue;
    const path = join(folder, found);
    if (!isOurs(path)) continue;
    const lock = lockOf(path);
    if (typeof lock !== "number") continue;
    try {
      rmSync(path, { recursive: true, force: true });
    } finally {
      closeSync(lock);
    }
  }
}

/** Its lock, open; "held" by a backup that goes on; "unknown" where the file system has no locks, or the folder is gone. */
function lockOf(folder: string): number | "held" | "unknown" {
  const lock = orElse(() => openLocked(join(folder, LOCK), "create"), undefined);
  return lock === undefined || lock === "missing" ? "unknown" : lock;
}

function isOurs(path: string): boolean {
  try {
    return lstatSync(path).isDirectory() && readdirSync(path).every((name) => OURS.test(name));
  } catch {
    // Another user's, or gone.
    return false;
  }
}
