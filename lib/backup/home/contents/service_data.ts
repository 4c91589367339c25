import { existsSync, lstatSync, readdirSync, realpathSync, rmSync, type Stats, statSync } from "node:fs";
import { basename, join } from "node:path";
import { succeeds, tolerating } from "../../../base/mod.ts";
import { databaseOf } from "../../../data/watch/mod.ts";
import { HERE_SUFFIX, home } from "../../../host/home/mod.ts";
import { decodeName, systemPath } from "../../../host/sys/file_events/mod.ts";
import { isLinkIntoPackage } from "../../../package/mod.ts";
import { unusableBackup } from "../backup_error.ts";
import { changedFiles, type Cut, doubtOf, doubtText, listFolder, type LiveFolder } from "../moment/mod.ts";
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

/** Keeps an entry with a doubt below `HEAD_BYTES_MAX`, however long the names of its files are. */
const DOUBT_LENGTH_MAX = 4096;

const WHOLE: CheckedCopy = { hasChanged: false, damage: undefined };

type Warn = (problem: string) => void;

/** The state of a walk through a folder of the home. Its paths are relative to the home. */
interface Walk {
  /** A scratch path for the snapshot of a database. */
  readonly copy: string;
  readonly warn: Warn;
  /** The databases of which the walk has taken a snapshot. */
  readonly databases: string[];
  /** The files that the walk has read while they changed. */
  readonly torn: string[];
}

/** The services' data folders. Services may write and remove files during the backup. */
export const DATA: BackupStore = {
  names: [FOLDER],

  *entries(scratch, warn, sources): Generator<BackupEntry, void, void> {
    if (!existsSync(join(home(), FOLDER))) return;
    const names = savedNamesIn(join(home(), FOLDER));
    yield original(FOLDER);
    for (const name of names) {
      const walk: Walk = { copy: join(scratch, "copy"), warn, databases: [], torn: [] };
      const source = sources?.get(String(name));
      if (source === undefined) yield* pathEntries(pathIn(FOLDER, name), names, walk);
      else if (source.kind === "cut") yield* cutServiceEntries(String(name), source, walk);
      else yield* liveServiceEntries(String(name), source, walk);
    }
  },

  check(folder): void {
    // Check only that the backup's data folder is a folder, because only a service knows whether its own files are
    // valid.
    if (!statSync(join(folder, FOLDER)).isDirectory()) throw unusableBackup(`its ${FOLDER} is no folder`);
  },
};

/** Yields the cut of a service, and then its excluded files as they are now. */
function* cutServiceEntries(service: string, { root, excluded }: Cut, walk: Walk): Generator<BackupEntry, void, void> {
  yield* cutEntries(root, `${FOLDER}/${service}`, walk.warn);
  for (const path of excluded) {
    const database = databaseOf(path);
    // An excluded database is saved together with its logs.
    if (database !== undefined && excluded.includes(database)) continue;
    yield* pathEntries(systemPath(`${FOLDER}/${service}/${path}`), [], walk);
  }
}

/** Yields a folder of a cut, which nothing changes. Removes each file once it is saved, to make room for the backup. */
function* cutEntries(root: string, path: FilePath, warn: Warn): Generator<BackupEntry, void, void> {
  yield { path, source: pathIn(root, path) };
  for (const name of savedNamesIn(pathIn(root, path))) {
    const inner = pathIn(path, name);
    const source = pathIn(root, inner);
    if (isTooLong(inner, warn)) continue;
    const found = lstatSync(source);
    if (found.isDirectory()) yield* cutEntries(root, inner, warn);
    else if (!found.isFile()) warn(irregular(inner));
    else {
      yield { path: inner, source };
      succeeds(() => rmSync(source));
    }
  }
}

/** Yields a service's folder as it is, and marks it if the service may not start from that. */
function* liveServiceEntries(service: string, source: LiveFolder, walk: Walk): Generator<BackupEntry, void, void> {
  const path = `${FOLDER}/${service}`;
  const before = listFolder(join(home(), path), source.exclude);
  const warnings: string[] = [];
  yield* pathEntries(path, [], { ...walk, warn: (warning) => warnings.push(warning) });
  const after = listFolder(join(home(), path), source.exclude);
  const inner = (saved: string): string => saved.slice(path.length + 1);
  const reading = {
    changed: changedFiles(before, after),
    databases: new Set(walk.databases.map(inner)),
    // The service does not need its excluded files to start.
    torn: walk.torn.map(inner).filter((file) => before.files.has(file) || after.files.has(file)),
  };
  const doubt = doubtOf(source, reading);
  // If the doubt only repeats the one warning about a torn file, a single line says both.
  const isRepeated = warnings.length === 1 && source.obstacle === undefined &&
    doubtOf(source, { ...reading, torn: [] }) === undefined;
  if (doubt !== undefined) warnings.push(doubtText(service, isRepeated ? warnings.pop()! : doubt));
  for (const warning of warnings) walk.warn(warning);
  if (doubt !== undefined) yield { ...original(path), doubt: doubt.slice(0, DOUBT_LENGTH_MAX) };
}

/** Yields a file, or a folder with all that it has. `siblings` are the names beside it. */
function* pathEntries(path: FilePath, siblings: readonly FilePath[], walk: Walk): Generator<BackupEntry, void, void> {
  if (isTooLong(path, walk.warn)) return;
  try {
    const found = statsOf(path);
    // Skip symlinks into the package, which an instance recreates.
    if (found === undefined || (found.isSymbolicLink() && isLinkIntoPackage(original(path).source))) return;
    if (found.isDirectory()) yield* folderEntries(path, walk);
    else if (!found.isFile()) walk.warn(irregular(path));
    // Copy the file without a SQLite snapshot if SQLite could not open it safely. SQLite accepts only UTF-8 paths.
    else if (typeof path !== "string" || hasLinkAsLog(path)) yield* unsteadyEntries([path], found, walk);
    else if (!isPartOfDatabase(basename(path), siblings)) yield* fileEntries(path, found, walk);
  } catch (error) {
    walk.warn(unreadable(path, error));
  }
}

function* folderEntries(path: FilePath, walk: Walk): Generator<BackupEntry, void, void> {
  const names = savedNamesIn(original(path).source);
  yield original(path);
  for (const name of names) yield* pathEntries(pathIn(path, name), names, walk);
}

function isTooLong(path: FilePath, warn: Warn): boolean {
  if (Buffer.byteLength(path) <= PATH_BYTES_MAX) return false;
  warn(`${path} is longer than ${PATH_BYTES_MAX} bytes: left out`);
  return true;
}

function irregular(path: FilePath): string {
  return `${path} is neither a file nor a folder: left out`;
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

/** Yields the entries of one file, with its logs if it is a database. */
function* fileEntries(path: string, found: Stats, walk: Walk): Generator<BackupEntry, void, void> {
  const { copy } = walk;
  const source = join(home(), path);
  const within = serviceFolderOf(path);
  // Clear the scratch path: a failed copy may have left another database's write-ahead log there.
  removeCopy(copy);
  const isWhole = copyWithWal(source, copy, within) ||
    (!existsSync(`${source}-wal`) && copyBetweenWrites(source, copy, within));
  if (!isWhole && !isDatabase(source)) {
    yield* unsteadyEntries(endings(source).map((suffix) => path + suffix), found, walk);
    return;
  }
  const checked = isWhole ? WHOLE : tolerating(GONE, () => checkedCopy(source, copy, within));
  if (checked !== undefined) {
    walk.databases.push(path);
    if (checked.hasChanged) walk.torn.push(path);
    warnOfCopy(path, checked, walk.warn);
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
function* unsteadyEntries(paths: readonly FilePath[], found: Stats, walk: Walk): Generator<BackupEntry, void, void> {
  yield* paths.map(original);
  const [path] = paths as [FilePath];
  const after = statsOf(path);
  if (after === undefined || (after.mtimeMs === found.mtimeMs && after.size === found.size)) return;
  walk.torn.push(typeof path === "string" ? path : decodeName(path));
  walk.warn(changed(path));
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

function savedNamesIn(folder: FilePath): FilePath[] {
  const names = tolerating(GONE, () => readdirSync(folder, { encoding: "buffer" }).map(fileName)) ?? [];
  return names.filter((name) => !String(name).endsWith(HERE_SUFFIX));
}
