import { closeSync, constants, fsync, ftruncateSync, unlinkSync, writeSync } from "node:fs";
import { promisify } from "node:util";
import { CellError, tolerating } from "../../base/mod.ts";
import { folderEntries, folderOf, lockOn } from "../../host/sys/file_events/mod.ts";
import { afterLease, blockBytesOf } from "../changes/mod.ts";
import { databaseOf, SIDE_SUFFIXES } from "../watch/mod.ts";
import { ConfinedFolder, readAt } from "./confined_folder.ts";
import { DATABASE_LOCK, HEADER, isDatabase } from "./database_file.ts";
import { syncWithin } from "./disk_sync.ts";
import { JournalReader } from "./journal_reader.ts";
import { runSteps, type Steps } from "./steps.ts";
import { WalReader } from "./wal_reader.ts";

/**
 * Merges the WAL or rollback journal of each SQLite database in a folder into its main file, leaving one synced file
 * with the committed pages. After a crash, SQLite or another call repeats the work. Throws UNAVAILABLE if a process is
 * using one of the databases.
 */
export async function foldLogs(path: string): Promise<void> {
  using folder = new ConfinedFolder(path);
  const databases = new Set<string>();
  await runSteps(findDatabases(folder, databases));
  for (const database of databases) await fold(folder, database);
}

function* findDatabases(folder: ConfinedFolder, databases: Set<string>): Steps {
  for (const parents = ["."]; parents.length > 0;) {
    const parent = parents.pop()!;
    using opened = tolerating(["ENOENT", "EACCES"], () => folder.openFolder(parent));
    if (opened === undefined) continue;
    for (const { name, isFolder } of folderEntries(opened.fd)) {
      const path = `${parent}/${name}`;
      const database = databaseOf(path);
      if (isFolder ?? folder.stat(path)?.isDirectory()) parents.push(path);
      else if (database !== undefined) databases.add(database);
      yield;
    }
  }
}

async function fold(folder: ConfinedFolder, path: string): Promise<void> {
  using descriptors = new DisposableStack();
  const open = (suffix: string, access?: number): number | undefined => {
    const fd = folder.openFile(path + suffix, access);
    return fd === undefined ? undefined : descriptors.adopt(fd, closeSync);
  };
  const main = tolerating(["EACCES"], () => open(""));
  if (main === undefined || !isDatabase(main)) return;
  if (lockOn(main, DATABASE_LOCK) !== undefined) {
    throw new CellError(
      "UNAVAILABLE",
      `checkpointing the log of ${path} in ${folder.path}: a process still uses the database`,
    );
  }
  const log = openLog(main, await afterLease(() => open("-journal")), open("-wal"));
  if (log !== undefined) {
    // Sync the log first, because a partly merged main file is consistent only together with the whole log.
    await promisify(fsync)(log.fd()!);
    await syncWithin(folder, folderOf(path));
    await runSteps(writePages(log, open("", constants.O_RDWR)!));
  }
  await promisify(fsync)(main);
  for (const suffix of SIDE_SUFFIXES) if (folder.stat(path + suffix)?.isFile()) folder.at(path + suffix, unlinkSync);
  await syncWithin(folder, folderOf(path));
}

/** Opens the rollback journal or the WAL that SQLite would apply to the database `main`, if any. */
export function openLog(main: number, journalFd?: number, walFd?: number): JournalReader | WalReader | undefined {
  const wal = WalReader.open(() => walFd);
  return JournalReader.open(() => journalFd) ??
    (wal?.pageBytes === blockBytesOf(readAt(main, 0, HEADER.length)) ? wal : undefined);
}

/** Writes the committed pages of a log into its database. */
export function* writePages(log: JournalReader | WalReader, fd: number): Steps {
  yield* log.follow();
  const { size, pageBytes } = log;
  if (size === undefined) return;
  const buffer = Buffer.allocUnsafe(pageBytes);
  for (const [index, offset] of log.offsets) {
    if (index * pageBytes >= size) continue;
    const page = readAt(log.fd(), offset, pageBytes, buffer);
    for (let at = 0; at < pageBytes;) at += writeSync(fd, page, at, pageBytes - at, index * pageBytes + at);
    yield;
  }
  ftruncateSync(fd, size);
}
