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
/** SQLite's, of a database that is written in WAL mode and otherwise. */
const LOGS = ["-wal", "-journal"];

/** Linux takes 4096 bytes. A restore needs the rest for its home and its temporary folder, or fails as a whole. */
const PATH_BYTES_MAX = 3072;

const WHOLE: CheckedCopy = { hasChanged: false, damage: undefined };

type Warn = (problem: string) => void;

/** The folders that services write into, and remove files from, while they are saved. */
export const DATA: BackupStore = {
  names: [FOLDER],

  *entries(scratch, warn): Generator<BackupEntry, void, void> {
    if (existsSync(join(home(), FOLDER))) yield* folderEntries(FOLDER, join(scratch, "copy"), warn);
  },

  check(folder): void {
    // More about it is known to its service only.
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
      // An instance makes its links into its package anew.
      if (found === undefined || (found.isSymbolicLink() && isLinkIntoPackage(original(inner).source))) continue;
      if (found.isDirectory()) yield* folderEntries(inner, copy, warn);
      else if (!found.isFile()) warn(`${inner} is no file and no folder: left out`);
      // SQLite takes no path that is no text.
      else if (typeof inner !== "string" || hasLinkAsLog(inner)) yield* unsteadyEntries([inner], found, warn);
      else if (!isPartOfDatabase(String(name), names)) yield* fileEntries(inner, found, copy, warn);
    } catch (error) {
      warn(unreadable(inner, error));
    }
  }
}

/** SQLite would open such a log by its name, and wait for ever if it is a pipe. */
function hasLinkAsLog(path: string): boolean {
  return LOGS.some((suffix) => existsSync(join(home(), path + suffix)) && statsOf(path + suffix)?.isFile() === false);
}

/** SQLite's logs go with their database, and the index of a log is made anew. */
function isPartOfDatabase(name: string, names: readonly FilePath[]): boolean {
  const [, database] = /^(.+)-(?:wal|shm|journal)$/.exec(name) ?? [];
  return database !== undefined && names.includes(database);
}

/** `copy` is where a copy may be made for as long as it is read. */
function* fileEntries(path: string, found: Stats, copy: string, warn: Warn): Generator<BackupEntry, void, void> {
  const source = join(home(), path);
  const within = serviceFolderOf(path);
  // A copy that failed half way may have left the log of another service.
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
        "For a whole copy stop the service before",
    );
  } else warn(`${path} is damaged, and so is its copy in this backup (${damage})`);
}

function changed(path: FilePath): string {
  return `${path} changed while it was read: for a copy of one moment stop its service before`;
}

/** Of a file and the logs that it may have, if it is a database, those that are there. */
function endings(source: string): string[] {
  return ["", ...LOGS.filter((suffix) => existsSync(source + suffix))];
}

/** Files as they are; tells when the first one is not what was `found` any more. */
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

/** The data folder that `path` belongs to, without links. A file from elsewhere would be the service's own after a restore. */
function serviceFolderOf(path: FilePath): string {
  const [, service = ""] = String(path).split("/");
  return join(realpathSync(join(home(), FOLDER)), service);
}

/** Undefined for what its service has removed meanwhile. */
function statsOf(path: FilePath): Stats | undefined {
  return tolerating(GONE, () => lstatSync(pathIn(home(), path)));
}

function namesIn(folder: FilePath): FilePath[] {
  return tolerating(GONE, () => readdirSync(folder, { encoding: "buffer" }).map(fileName)) ?? [];
}
