import { closeSync, existsSync, lstatSync, readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { CellError, orElse } from "../../base/mod.ts";
import { removeTreeSync } from "../../data/changes/mod.ts";
import { openLocked } from "../../host/home/mod.ts";
import { TemporaryFolder } from "./temporary_folder.ts";
import { ownedFile } from "../../host/sys/mod.ts";

const LOCK = "lock";
/** The names that a staging folder may contain. A folder with any other name in it is never removed. */
const OURS = /^(?:lock|backup|state\.db|events\.db|copy|cut)(?:-wal|-shm|-journal)?$/;
/** The suffix of a staging folder after the backup's file name. Earlier versions used six random characters. */
const SUFFIX = /^\.new-(?:[A-Za-z0-9]{6}|[0-9a-f-]{36})$/;
/**
 * The maximum attempts to create the folder. A concurrent backup may remove a new folder as abandoned before it is
 * locked.
 */
const ATTEMPTS_MAX = 10;

/**
 * The folder next to the destination in which a backup is written. It is removed however this process ends. If that
 * fails, as in a power loss, the next backup to the same file finds it unlocked and removes it.
 */
export class StagingFolder implements AsyncDisposable {
  private constructor(private readonly folder: TemporaryFolder, private readonly lockFd: number | undefined) {}

  /** Removes the folders of interrupted backups to `file`, and creates a new one. */
  static async beside(file: string): Promise<StagingFolder> {
    removeAbandoned(file);
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const folder = new TemporaryFolder(`${file}.new-`);
      const lock = lockOf(folder.path);
      if (typeof lock === "number") return new StagingFolder(folder, lock);
      if (lock === "unknown" && existsSync(folder.path)) return new StagingFolder(folder, undefined);
      await folder[Symbol.asyncDispose]();
    }
    throw new CellError("UNAVAILABLE", "other backups to this file keep interrupting this one");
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
  const folder = dirname(file);
  const name = basename(file);
  for (const found of readdirSync(folder)) {
    if (!found.startsWith(name) || !SUFFIX.test(found.slice(name.length))) continue;
    const path = join(folder, found);
    if (!isOurs(path)) continue;
    const lock = lockOf(path);
    if (typeof lock !== "number") continue;
    using _ = ownedFile(lock);
    // A cut may have folders without write permission.
    removeTreeSync(path);
  }
}

/**
 * Locks a folder and returns the descriptor. Returns "held" if a backup uses it, and "unknown" if it is gone or locks
 * are unsupported.
 */
function lockOf(folder: string): number | "held" | "unknown" {
  const lock = orElse(() => openLocked(join(folder, LOCK), "create"), undefined);
  return lock === undefined || lock === "missing" ? "unknown" : lock;
}

function isOurs(path: string): boolean {
  // A folder that cannot be read belongs to another user, or was removed.
  return orElse(() => lstatSync(path).isDirectory() && readdirSync(path).every((name) => OURS.test(name)), false);
}
