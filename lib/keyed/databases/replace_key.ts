import { Database } from "bun:sqlite";
import { constants, copyFileSync, existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError, succeeds } from "../../base/mod.ts";
import { KEYS_FOLDER } from "../../host/home/mod.ts";
import { replaceFile, syncPath } from "../../host/sys/mod.ts";
import { fileNameOf, isHashed, KEPT_FILE, LABEL_SUFFIX, RESTORE_FOLDER, RESTORED_FILE } from "../files/mod.ts";
import { keyText } from "../turns/mod.ts";

/**
 * Deletes a key's database, or replaces it with the `RESTORED_FILE` and leaves the old one as the `KEPT_FILE`. Nobody may
 * have it open. Throws NOT_FOUND if there is nothing to delete.
 */
export function replaceKeyFile(dataFolder: string, key: string, action: "restore" | "delete"): void {
  const folder = join(dataFolder, KEYS_FOLDER);
  const name = fileNameOf(key);
  const path = join(folder, name);
  const exists = existsSync(path);
  if (action === "delete" && !exists) throw new CellError("NOT_FOUND", `the key ${keyText(key)} has no database`);
  // A crash may have left a log, without which the database would be an older state. A damaged database stays as it is.
  if (exists) succeeds(() => mergeLog(path));
  if (action === "delete") {
    for (const suffix of ["", "-wal", "-shm", LABEL_SUFFIX]) rmSync(path + suffix, { force: true });
    return syncPath(folder);
  }
  mkdirSync(folder, { recursive: true });
  for (const suffix of ["", "-wal"].filter((suffix) => existsSync(path + suffix))) {
    const kept = join(dataFolder, RESTORE_FOLDER, KEPT_FILE + suffix);
    copyFileSync(path + suffix, kept, constants.COPYFILE_FICLONE);
    syncPath(kept);
  }
  if (isHashed(name)) replaceFile(path + LABEL_SUFFIX, JSON.stringify(key));
  // SQLite would replay a leftover log onto the restored file.
  for (const suffix of ["-wal", "-shm"]) rmSync(path + suffix, { force: true });
  syncPath(folder);
  renameSync(join(dataFolder, RESTORE_FOLDER, RESTORED_FILE), path);
  syncPath(folder);
}

function mergeLog(path: string): void {
  using database = new Database(path);
  database.run("PRAGMA locking_mode = EXCLUSIVE; PRAGMA wal_checkpoint(TRUNCATE)");
}
