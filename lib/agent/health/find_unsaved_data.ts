/** Searches the upper folders of a release's overlays, which hold all that its containers have written outside of volumes. */
import { closeSync, constants, type Dirent, openSync, readlinkSync, realpathSync } from "node:fs";
import { lstat, open, opendir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { isWithin } from "../../host/sandbox/mod.ts";
import { placesIn, type Start, startsOf } from "../../image/container/mod.ts";
import { dataFolderOf, isData, isNoiseFolder } from "./data_signs.ts";
import { unlessChanged } from "./measure_folder.ts";

/** The number of entries that one search reads of one root. It goes by depth, since data seldom lies deep. */
export const ENTRIES_MAX = 2000;
/** The number of entries that count of one folder, so that a large one does not hide the others. */
const FOLDER_ENTRIES_MAX = 200;
/** The time of a file lags behind `Date.now` by up to one tick of the kernel's clock. */
const TICK_MS = 10;
const SQLITE_HEADER = "SQLite format 3\0";

/** A folder with data, and one of its files. Both are absolute paths in the container. */
export interface UnsavedData {
  readonly folder: string;
  readonly file: string;
}

/** Finds the outermost folders with data in all roots of a kept folder, whether or not their instances run. */
export async function findUnsavedData(keptFolder: string): Promise<UnsavedData[]> {
  const found = new Map<string, UnsavedData>();
  const roots = await Array.fromAsync(
    placesIn(keptFolder),
    async (place) => (await entriesOf(place)).map(({ name }) => join(place, name)),
  );
  for (const changes of roots.flat()) {
    for await (const file of dataFiles(join(changes, "upper"), startsOf(changes))) {
      const folder = dataFolderOf(file);
      if (!found.has(folder)) found.set(folder, { folder, file });
    }
  }
  const outer = [...found.keys()].filter((folder) => folder !== "/");
  return [...found.values()].filter(({ folder }) => !outer.some((other) => other !== folder && isWithin(folder, other)))
    .sort((one, other) => one.folder.localeCompare(other.folder));
}

/** Yields one file of each folder that has data. */
async function* dataFiles(upper: string, starts: readonly Start[]): AsyncGenerator<string, void, void> {
  const folders = ["/"];
  let count = 0;
  for (const folder of folders) {
    if (count >= ENTRIES_MAX) return;
    using pinned = pinFolder(upper, folder);
    if (pinned === undefined) continue;
    const entries = await entriesOf(pinned.path);
    count += entries.length + 1;
    const inner = entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(folder, name));
    folders.push(...inner.filter((path) => !isNoiseFolder(path)));
    for (const name of entries.filter((entry) => entry.isFile()).map(({ name }) => name).sort()) {
      const path = join(folder, name);
      const stats = await lstat(join(pinned.path, name)).catch(unlessChanged);
      if (stats === undefined || stats.size === 0) continue;
      // `tar` and `rsync` give a new file an old time. So does a `chmod` in a start, which copies a file of the image up.
      const hasOldTime = stats.mtimeMs < (starts[0]?.fromMs ?? 0);
      const atMs = hasOldTime ? stats.ctimeMs : stats.mtimeMs;
      const isLate = !starts.some(({ fromMs, untilMs = Infinity }) => fromMs - TICK_MS <= atMs && atMs <= untilMs);
      if (hasOldTime && !isLate) continue;
      if (!await isData({ path, isLate, isSqlite: () => isSqlite(join(pinned.path, name)) })) continue;
      yield path;
      break;
    }
  }
}

/** Opens a folder, unless the program has replaced a part of its path with a link, which could lead to the machine's files. */
function pinFolder(upper: string, folder: string): (Disposable & { readonly path: string }) | undefined {
  try {
    using undo = new DisposableStack();
    const path = `/proc/self/fd/${undo.adopt(openSync(join(upper, folder), constants.O_DIRECTORY), closeSync)}`;
    const isInside = readlinkSync(path) === resolve(realpathSync(upper), `.${folder}`);
    return isInside ? Object.assign(undo.move(), { path }) : undefined;
  } catch (error) {
    return unlessChanged(error);
  }
}

async function entriesOf(folder: string): Promise<Dirent[]> {
  const entries: Dirent[] = [];
  try {
    for await (const entry of await opendir(folder)) {
      if (entries.push(entry) === FOLDER_ENTRIES_MAX) break;
    }
  } catch (error) {
    unlessChanged(error);
  }
  return entries;
}

async function isSqlite(path: string): Promise<boolean> {
  // The program may have put a pipe in the file's place, on which a plain open would wait for ever.
  await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
    .catch(unlessChanged);
  if (file === undefined || !(await file.stat()).isFile()) return false;
  const start = Buffer.alloc(SQLITE_HEADER.length);
  await file.read(start, 0, start.length, 0);
  return start.toString("latin1") === SQLITE_HEADER;
}
