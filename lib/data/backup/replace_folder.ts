/**
 * Atomically replaces the files of a data folder. The folder itself stays, because it may be a mount point. The steps
 * that need disk space come first: the old files are linked or copied aside, and the new ones into `.incoming.here`.
 * Then a plan is written. The remaining steps are deletions and renames, which `finishReplacement` repeats after a
 * crash.
 */
import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
} from "node:fs";
import { CellError, succeeds, tolerating } from "../../base/mod.ts";
import { folderOf, joinPath, systemPath } from "../../host/sys/file_events/mod.ts";
import { replaceFile, syncPath } from "../../host/sys/mod.ts";
import {
  attributesOf,
  duplicateTree,
  isCellFile,
  moveEntry,
  namesIn,
  removeTree,
  removeTreeSync,
  setAttributes,
  statusOf,
} from "../changes/mod.ts";
import { databaseOf, PathFilter } from "../watch/mod.ts";

const INCOMING = ".incoming.here";
/** The folder that holds the old files while they are still hard links to the files in use. */
const OUTGOING = "outgoing";
const PLAN_FILE = "replacement.json";

interface Plan {
  readonly keptName: string;
  readonly deletions: readonly string[];
}

/** A service's data folder, and the folder in `copies/` that holds its replication metadata. */
export interface CopyFolders {
  readonly folder: string;
  readonly metaFolder: string;
}

/**
 * Replaces the files of a folder that no program is using with those of `staged`. Excluded files stay, unless a new
 * file has their path. Returns the folder that holds the old files, or null if there were none.
 */
export async function replaceFolder(
  folders: CopyFolders,
  staged: string,
  exclude: readonly string[],
): Promise<string | null> {
  const { folder, metaFolder } = folders;
  const incoming = joinPath(folder, INCOMING);
  const draft = joinPath(metaFolder, OUTGOING);
  const keptName = keptFolderName();
  const filter = new PathFilter(exclude);
  const isInTheWay = (path: string): boolean =>
    path !== "." && (statusOf(joinPath(staged, path))?.isDirectory() === false || isInTheWay(folderOf(path)));
  // Leave an unreadable folder, such as `lost+found`, in place like an excluded one. If the new files need its path,
  // `listPaths` tries to read it and throws.
  const stays = (path: string, isFolder: boolean): boolean =>
    filter.ignores(path, isFolder) ||
    (isFolder && !succeeds(() => accessSync(systemPath(joinPath(folder, path)), constants.R_OK)));
  const isReplaced = (path: string, isFolder: boolean): boolean =>
    !stays(path, isFolder) || statusOf(joinPath(staged, path)) !== undefined || isInTheWay(databaseOf(path) ?? path);
  const old = await listPaths(folder, isReplaced);
  assertOneDisk(folder, old);
  try {
    await duplicateTree(staged, await listPaths(staged, () => true), incoming, "link");
    if (old.length > 0) await duplicateTree(folder, old, draft, "link");
    // A plan that failed after its first deletion would leave the folder unusable.
    for (const path of old) makeFolderWritable(joinPath(folder, path));
  } catch (error) {
    for (const path of [incoming, draft]) await removeTree(path);
    throw error;
  }
  syncPath(folder);
  replaceFile(joinPath(metaFolder, PLAN_FILE), JSON.stringify({ keptName, deletions: old } satisfies Plan));
  let count = 0;
  for (const _ of followPlan(folders)) if (++count % 100 === 0) await new Promise(setImmediate);
  return old.length > 0 ? joinPath(metaFolder, keptName) : null;
}

/** Returns a new name for the folder that keeps replaced files. */
export function keptFolderName(): string {
  return `replaced-${new Date().toISOString().replace(/[-:]/g, "")}`;
}

/** Throws if one of the paths is a mount point, which cannot be deleted. */
function assertOneDisk(folder: string, paths: readonly string[]): void {
  const disk = statSync(folder, { bigint: true }).dev;
  for (const path of paths) {
    const entry = statusOf(joinPath(folder, path));
    if (!entry?.isDirectory() || entry.dev === disk) continue;
    throw new CellError(
      "FAILED_PRECONDITION",
      `another disk is mounted at ${path.toWellFormed()} in the data folder. Unmount it first`,
    );
  }
}

/** Makes a path writable if it is a folder. Throws if that is not possible. */
function makeFolderWritable(path: string): void {
  const entry = statusOf(path);
  if (!entry?.isDirectory() || succeeds(() => accessSync(systemPath(path), constants.W_OK))) return;
  chmodSync(systemPath(path), Number(entry.mode) | 0o700);
}

/** Completes a replacement that was interrupted. To be called before anything else uses the folder. */
export function finishReplacement(folders: CopyFolders): void {
  for (const _ of followPlan(folders));
}

function* followPlan({ folder, metaFolder }: CopyFolders): Generator<void> {
  const incoming = joinPath(folder, INCOMING);
  const plan = joinPath(metaFolder, PLAN_FILE);
  const outgoing = joinPath(metaFolder, OUTGOING);
  if (!existsSync(plan)) return [incoming, outgoing].forEach(removeTreeSync);
  const { keptName, deletions } = JSON.parse(readFileSync(plan, "utf8")) as Plan;
  if (existsSync(outgoing)) renameSync(outgoing, joinPath(metaFolder, keptName));
  if (existsSync(incoming)) {
    const old = deletions.map((path) => joinPath(folder, path));
    for (const path of old.toReversed()) {
      yield statusOf(path)?.isDirectory()
        ? tolerating(["ENOTEMPTY", "EBUSY"], () => rmdirSync(systemPath(path)))
        : removeTreeSync(path);
    }
    for (const parent of new Set(old.map((path) => folderOf(path)))) if (statusOf(parent)) syncPath(systemPath(parent));
    replaceFile(plan, JSON.stringify({ keptName, deletions: [] } satisfies Plan));
    yield* moveInto(incoming, folder);
  }
  rmSync(plan);
  syncPath(metaFolder);
}

function* moveInto(source: string, target: string): Generator<void> {
  for (const name of namesIn(source)) {
    const from = joinPath(source, name);
    const to = joinPath(target, name);
    const entry = statusOf(joinPath(source, name));
    if (entry?.isDirectory() && statusOf(to)?.isDirectory()) {
      for (const path of [from, to]) makeFolderWritable(path);
      yield* moveInto(from, to);
      setAttributes(to, statusOf(to)!, attributesOf(entry));
    } else {
      removeTreeSync(to);
      yield moveEntry(from, to);
    }
  }
  syncPath(systemPath(target));
  rmdirSync(systemPath(source));
}

/** Lists the paths below `root`, except Cell's own files. A folder comes before its contents. */
async function listPaths(root: string, includes: (path: string, isFolder: boolean) => boolean): Promise<string[]> {
  const paths = [] as string[];
  const parents = [""];
  for (const parent of parents) {
    for (const name of namesIn(joinPath(root, parent))) {
      const path = joinPath(parent, name);
      const entry = statusOf(joinPath(root, path))!;
      if (
        isCellFile(systemPath(joinPath(root, path)), entry.isSymbolicLink()) || !includes(path, entry.isDirectory())
      ) continue;
      if (entry.isDirectory()) parents.push(path);
      if (paths.push(path) % 100 === 0) await new Promise(setImmediate);
    }
  }
  return paths;
}
