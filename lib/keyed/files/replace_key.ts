import { constants, copyFileSync, lstatSync, mkdirSync, renameSync, rmSync, type Stats } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { KEYS_FOLDER } from "../../host/home/mod.ts";
import { replaceFile, syncPath } from "../../host/sys/mod.ts";
import { keyText } from "../turns/mod.ts";
import { fileNameOf, isHashed, KEPT_FILE, LABEL_SUFFIX, RESTORE_FOLDER, RESTORED_FILE } from "./key_names.ts";

/** An operator's change to a key's database. */
export type KeyAction = "restore" | "delete";

/** Returns the path of a key's database, whether it exists or not. */
export function keyPath(dataFolder: string, key: string): string {
  return join(dataFolder, KEYS_FOLDER, fileNameOf(key));
}

/** Throws NOT_FOUND unless a key has a database. */
export function assertStored(dataFolder: string, key: string): void {
  if (statusOf(join(dataFolder, KEYS_FOLDER))?.isDirectory() && statusOf(keyPath(dataFolder, key))) return;
  throw new CellError("NOT_FOUND", `the key ${keyText(key)} has no database`);
}

/**
 * Deletes a key's database, or replaces it with the `RESTORED_FILE` and leaves the old one as the `KEPT_FILE`. Nobody may
 * have it open. It follows no link, because the agent runs it in the folder of a stopped, sandboxed service.
 */
export function replaceKeyFile(dataFolder: string, key: string, action: KeyAction): void {
  const folder = join(dataFolder, KEYS_FOLDER);
  const handed = join(dataFolder, RESTORE_FOLDER);
  const path = keyPath(dataFolder, key);
  if (action === "delete") {
    assertStored(dataFolder, key);
    for (const suffix of ["", "-wal", "-shm", LABEL_SUFFIX]) rmSync(path + suffix, { force: true });
    return syncPath(folder);
  }
  mkdirSync(folder, { recursive: true });
  for (const one of [folder, handed]) {
    if (!statusOf(one)?.isDirectory()) throw new CellError("FAILED_PRECONDITION", `${one} is not a folder`);
  }
  for (const suffix of ["", "-wal"].filter((suffix) => statusOf(path + suffix)?.isFile())) {
    const kept = join(handed, KEPT_FILE + suffix);
    copyFileSync(path + suffix, kept, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
    syncPath(kept);
  }
  if (isHashed(fileNameOf(key))) replaceFile(path + LABEL_SUFFIX, JSON.stringify(key));
  // SQLite would replay a leftover log onto the restored file.
  for (const suffix of ["-wal", "-shm"]) rmSync(path + suffix, { force: true });
  for (const one of [handed, folder]) syncPath(one);
  renameSync(join(handed, RESTORED_FILE), path);
  syncPath(folder);
}

function statusOf(path: string): Stats | undefined {
  return lstatSync(path, { throwIfNoEntry: false });
}
