import { existsSync, lstatSync, readdirSync, readlinkSync, realpathSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { CellError, nameList, succeeds, tolerating } from "../../../base/mod.ts";
import { HERE_SUFFIX, home, isDataDiskMissing } from "../../../host/home/mod.ts";
import { systemPath } from "../../../host/sys/file_events/mod.ts";
import { isLinkIntoPackage } from "../../../package/mod.ts";
import { unusableBackup } from "../backup_error.ts";
import { changedFiles, type Cut, listFolder, type LiveFolder } from "../moment/mod.ts";
import { fileName, type FilePath, GONE, pathIn } from "../non_utf8_paths.ts";
import type { BackupEntry, BackupStore } from "./store_interface.ts";

const FOLDER = "data";
/** A disk's own folder, which only root can read. */
const LOST_AND_FOUND = "lost+found";

/**
 * The maximum length of a saved path. Linux allows 4096 bytes; a restore needs the rest for the home and its temporary
 * folder.
 */
const PATH_BYTES_MAX = 3072;

/** The services' data folders. Each is saved as of one moment, or the backup fails. */
export const DATA: BackupStore = {
  names: [FOLDER],

  *entries(_scratch, warn, sources): Generator<BackupEntry, void, void> {
    if (!existsSync(join(home(), FOLDER))) return;
    yield { path: FOLDER, source: join(home(), FOLDER) };
    for (const name of savedNamesIn(join(home(), FOLDER))) {
      const source = sources?.get(String(name));
      if (isDataDiskMissing(String(name))) {
        throw new CellError("FAILED_PRECONDITION", `the disk of ${name} is not mounted`);
      }
      if (source?.kind === "cut") yield* cutEntries(String(name), source);
      else if (source?.kind === "live") yield* stillEntries(String(name), source);
      else if (source?.kind === "partial") {
        warn(`it lacks the data of ${name}, since ${source.obstacle}. Back its owner up`);
      } else yield* liveEntries(name, pathIn(FOLDER, name));
    }
  },

  check(folder): void {
    // Check only that the backup's data folder is a folder, because only a service knows whether its own files are
    // valid.
    if (!statSync(join(folder, FOLDER)).isDirectory()) throw unusableBackup(`its ${FOLDER} is no folder`);
  },
};

/** Yields the cut of a service, and then its excluded files as they are now. */
function* cutEntries(service: string, { root, excluded }: Cut): Generator<BackupEntry, void, void> {
  for (const entry of entriesBelow(root, `${FOLDER}/${service}`)) {
    yield entry;
    // Each file makes room for the rest of the backup. A folder stays.
    succeeds(() => rmSync(entry.source));
  }
  for (const path of excluded) yield* liveEntries(service, systemPath(`${FOLDER}/${service}/${path}`));
}

/** Yields a service's folder as it is. Throws FAILED_PRECONDITION unless it has stood still meanwhile. */
function* stillEntries(service: string, { exclude, obstacle }: LiveFolder): Generator<BackupEntry, void, void> {
  const folder = join(home(), FOLDER, service);
  const before = listFolder(folder, exclude);
  yield* liveEntries(service, `${FOLDER}/${service}`);
  const changed = changedFiles(before, listFolder(folder, exclude));
  if (changed.length === 0) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `${service} has changed ${nameList(changed.sort()).toWellFormed()} while its files were read one by one, because ` +
      `${obstacle}. Try again, or stop the service first`,
  );
}

/**
 * Yields a path of a service's folder, which may change meanwhile. Only files inside that folder are saved, since a restore
 * gives them to the service.
 */
function* liveEntries(service: FilePath, path: FilePath): Generator<BackupEntry, void, void> {
  const within = tolerating(GONE, () => String(realpathSync(pathIn(join(home(), FOLDER), service))));
  if (within === undefined) return;
  for (const entry of entriesBelow(home(), path)) yield { ...entry, mayGo: true, within };
}

/** Yields a file, a link, or a folder with all that it has. Sockets and pipes have no data. */
function* entriesBelow(root: string, path: FilePath): Generator<BackupEntry, void, void> {
  if (Buffer.byteLength(path) > PATH_BYTES_MAX) {
    throw new CellError("FAILED_PRECONDITION", `${path} is longer than ${PATH_BYTES_MAX} bytes`);
  }
  const source = pathIn(root, path);
  // A service's own folder may be a link to another disk.
  const isOwnFolder = String(path).split("/").length === 2;
  const found = tolerating(GONE, () => isOwnFolder ? statSync(source) : lstatSync(source));
  if (found?.isFile()) yield { path, source };
  // An instance makes its links into the package anew.
  else if (found?.isSymbolicLink() && !isLinkIntoPackage(source)) {
    const target = tolerating([...GONE, "EINVAL"], () => readlinkSync(source, "buffer"));
    if (target !== undefined) yield { path, source, target };
  } else if (found?.isDirectory()) {
    const names = savedNamesIn(source).filter((name) => !(isOwnFolder && name === LOST_AND_FOUND));
    yield { path, source };
    for (const name of names) yield* entriesBelow(root, pathIn(path, name));
  }
}

function savedNamesIn(folder: FilePath): FilePath[] {
  const names = tolerating(GONE, () => readdirSync(folder, { encoding: "buffer" }).map(fileName)) ?? [];
  return names.filter((name) => !String(name).endsWith(HERE_SUFFIX));
}
