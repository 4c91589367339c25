import { existsSync, lstatSync, readdirSync, realpathSync, rmSync, type Stats, statSync } from "node:fs";
import { join } from "node:path";
import { tolerating } from "../../../base/mod.ts";
import { HERE_SUFFIX, home } from "../../../host/home/mod.ts";
import { isLinkIntoPackage } from "../../../project/package/mod.ts";
import { unusableBackup } from "../backup_error.ts";
import type { BackupEntry, BackupStore } from "./store_interface.ts";
import { type CheckedCopy, checkedCopy } from "../sqlite/locked_database_copy.ts";
import { copyWithWal } from "../sqlite/copy_with_wal.ts";
import { fileName, type FilePath, GONE, pathIn, unreadable } from "../non_utf8_paths.ts";
import { copyBetweenWrites, isDatabase } from "../sqlite/copy_between_writes.ts";

const FOLDER = "data";
/** The suffixes of SQLite's write-ahead log and rollback journal. */
const LOGS = ["-wal", "-journal"];

/**
 * The maximum length of a saved path. Linux allows 4096 bytes; a restore needs the rest for the home and its temporary
 * folder.
 */
const PATH_BYTES_MAX = 3072;

const WHOLE: CheckedCopy = { hasChanged: false, damage: undefined };

type Warn = (problem: string) => void;

/** The services' data folders. Services may write and remove files during the backup. */
export const DATA: BackupStore = {
  names: [FOLDER],

  *entries(scratch, warn): Generator<BackupEntry, void, void> {
    if (existsSync(join(home(), FOLDER))) yield* folderEntries(FOLDER, join(scratch, "copy"), warn);
  },

  check(folder): void {
    // Check only that the backup's data folder is a folder, because only a service knows whether its own files are
    // valid.
    if (!statSync(join(folder, FOLDER)).isDirectory()) throw unusableBackup(`its ${FOLDER} is no folder`);
  },
};

function* folderEntries(path: FilePath, copy: string, warn: Warn): Generator<BackupEntry, void, void> {
  const names = namesIn(original(path).source).filter((name) => !String(name).endsWith(HERE_SUFFIX));
  yield original(path);
  for (const name of names) {
    const inner = pathIn(path, name);
    if (Buffer.byteLength(inner) > PATH_BYTES_MAX) {
      warn(`${inner} is longer than ${PATH_BYTES_MAX} bytes: left out`);
      continue;
    }
    try {
      const found = statsOf(inner);
      // Skip symlinks into the package, which an instance recreates.
      if (found === undefined || (found.isSymbolicLink() && isLinkIntoPackage(original(inner).source))) continue;
      if (found.isDirectory()) yield* folderEntries(inner, copy, warn);
      else if (!found.isFile()) warn(`${inner} is neither a file nor a folder: left out`);
      // Copy the file without a SQLite snapshot if SQLite could not open it safely. SQLite accepts only UTF-8 paths.
      else if (typeof inner !== "string" || hasLinkAsLog(inner)) yield* unsteadyEntries([inner], found, warn);
      else if (!isPartOfDatabase(String(name), names)) yield* fileEntries(inner, found, copy, warn);
    } catch (error) {
      warn(unreadable(inner, error));
    }
  }
}

/**
 * Whether a database's log exists and is not a regular file. SQLite would open it by name, and block forever on a pipe.
 */
function hasLinkAsLog(path: string): boolean {
  return LOGS.some((suffix) => existsSync(join(home(), path + suffix)) && statsOf(path + suffix)?.isFile() === false);
}

/** Whether `name` is a SQLite side file. Logs are saved with their database, and SQLite rebuilds the `-shm` index. */
function isPartOfDatabase(name: string, names: readonly FilePath[]): boolean {
  const [, database] = /^(.+)-(?:wal|shm|journal)$/.exec(name) ?? [];
  return database !== undefined && names.includes(database);
}

/** Yields the entries of one file, with its logs if it is a database. `copy` is a scratch path for a snapshot. */
function* fileEntries(path: string, found: Stats, copy: string, warn: Warn): Generator<BackupEntry, void, void> {
  const source = join(home(), path);
  const within = serviceFolderOf(path);
  // Clear the scratch path: a failed copy may have left another database's write-ahead log there.
  removeCopy(copy);
  const isWhole = copyWithWal(source, copy, within) ||
    (!existsSync(`${source}-wal`) && copyBetweenWrites(source, copy, within));
  if (!isWhole && !isDatabase(source)) {
    yield* unsteadyEntries(endings(source).map((suffix) => path + suffix), found, warn);
    return;
  }
  const checked = isWhole ? WHOLE : tolerating(GONE, () => checkedCopy(source, copy, within));
  if (checked !== undefined) {
    warnOfCopy(path, checked, warn);
    for (const suffix of endings(copy)) yield { path: path + suffix, source: copy + suffix };
  }
  removeCopy(copy);
}

function removeCopy(copy: string): void {
  for (const suffix of ["", ...LOGS]) rmSync(copy + suffix, { force: true });
}

function warnOfCopy(path: string, { hasChanged, damage }: CheckedCopy, warn: Warn): void {
  if (damage === undefined) {
    if (hasChanged) warn(changed(path));
  } else if (hasChanged) {
    warn(
      `${path} is damaged in this backup (${damage}): its service kept it locked and wrote while it was copied. ` +
        "For a consistent copy, stop the service first",
    );
  } else warn(`${path} is damaged, and so is its copy in this backup (${damage})`);
}

function changed(path: FilePath): string {
  return `${path} changed while it was read: for a consistent copy, stop its service first`;
}

/** Returns "" for the file itself, and the suffix of each SQLite log that exists beside it. */
function endings(source: string): string[] {
  return ["", ...LOGS.filter((suffix) => existsSync(source + suffix))];
}

/** Yields files without taking a snapshot. Warns if the first file has changed since the stat `found`. */
function* unsteadyEntries(paths: readonly FilePath[], found: Stats, warn: Warn): Generator<BackupEntry, void, void> {
  yield* paths.map(original);
  const [path] = paths as [FilePath];
  const after = statsOf(path);
  if (after === undefined || (after.mtimeMs === found.mtimeMs && after.size === found.size)) return;
  warn(changed(path));
}

function original(path: FilePath): BackupEntry {
  return { path, source: pathIn(home(), path), mayGo: true, within: serviceFolderOf(path) };
}

/**
 * Returns the real path of the data folder that contains `path`. Only files inside it are saved, since a restore gives
 * them to the service.
 */
function serviceFolderOf(path: FilePath): string {
  const [, service = ""] = String(path).split("/");
  return join(realpathSync(join(home(), FOLDER)), service);
}

/** Returns the `lstat` of a path in the home; undefined if the service has removed it. */
function statsOf(path: FilePath): Stats | undefined {
  return tolerating(GONE, () => lstatSync(pathIn(home(), path)));
}

function namesIn(folder: FilePath): FilePath[] {
  return tolerating(GONE, () => readdirSync(folder, { encoding: "buffer" }).map(fileName)) ?? [];
}
