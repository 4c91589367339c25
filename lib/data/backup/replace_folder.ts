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
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmdirSync,
  rmSync,
  type Stats,
  statSync,
  symlinkSync,
} from "node:fs";
import { copyFile, link, open, rm, utimes } from "node:fs/promises";
import { dirname, join } from "node:path";
import { CellError, succeeds, tolerating } from "../../base/mod.ts";
import { replaceFile, syncPath } from "../../host/sys/mod.ts";
import { isCellFile } from "../changes/mod.ts";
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
  const [incoming, draft] = [join(folder, INCOMING), join(metaFolder, OUTGOING)];
  const keptName = `replaced-${new Date().toISOString().replace(/[-:]/g, "")}`;
  const filter = new PathFilter(exclude);
  const isInTheWay = (path: string): boolean =>
    path !== "." && (found(join(staged, path))?.isDirectory() === false || isInTheWay(dirname(path)));
  // Leave an unreadable folder, such as `lost+found`, in place like an excluded one. If the new files need its path,
  // `listPaths` tries to read it and throws.
  const stays = (path: string, isFolder: boolean): boolean =>
    filter.ignores(path, isFolder) || (isFolder && !succeeds(() => accessSync(join(folder, path), constants.R_OK)));
  const old = await listPaths(
    folder,
    (path, isFolder) =>
      !stays(path, isFolder) || found(join(staged, path)) !== undefined ||
      isInTheWay(databaseOf(path) ?? path),
  );
  makeDeletable(folder, old);
  try {
    await duplicate(staged, await listPaths(staged, () => true), incoming);
    if (old.length > 0) await duplicate(folder, old, draft);
  } catch (error) {
    for (const path of [incoming, draft]) await rm(path, { recursive: true, force: true });
    throw error;
  }
  syncPath(folder);
  replaceFile(join(metaFolder, PLAN_FILE), JSON.stringify({ keptName, deletions: old } satisfies Plan));
  let count = 0;
  for (const _ of followPlan(folders)) if (++count % 100 === 0) await new Promise(setImmediate);
  return old.length > 0 ? join(metaFolder, keptName) : null;
}

/**
 * Ensures in advance that the paths can be deleted. A plan that failed after its first deletion would leave the folder
 * unusable.
 */
function makeDeletable(folder: string, paths: readonly string[]): void {
  const disk = statSync(folder).dev;
  for (const path of paths) {
    const entry = found(join(folder, path));
    if (!entry?.isDirectory()) continue;
    if (entry.dev !== disk) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `another disk is mounted at ${path} in the data folder. Unmount it first`,
      );
    }
    if (!succeeds(() => accessSync(join(folder, path), constants.W_OK))) {
      chmodSync(join(folder, path), entry.mode | 0o700);
    }
  }
}

/** Completes a replacement that was interrupted. To be called before anything else uses the folder. */
export function finishReplacement(folders: CopyFolders): void {
  for (const _ of followPlan(folders));
}

function* followPlan({ folder, metaFolder }: CopyFolders): Generator<void> {
  const [incoming, plan] = [join(folder, INCOMING), join(metaFolder, PLAN_FILE)];
  const outgoing = join(metaFolder, OUTGOING);
  if (!existsSync(plan)) return [incoming, outgoing].forEach((path) => rmSync(path, { recursive: true, force: true }));
  const { keptName, deletions } = JSON.parse(readFileSync(plan, "utf8")) as Plan;
  if (existsSync(outgoing)) renameSync(outgoing, join(metaFolder, keptName));
  if (existsSync(incoming)) {
    const old = deletions.map((path) => join(folder, path));
    for (const path of old.toReversed()) {
      yield found(path)?.isDirectory()
        ? tolerating(["ENOTEMPTY", "EBUSY"], () => rmdirSync(path))
        : rmSync(path, { force: true });
    }
    for (const parent of new Set(old.map((path) => dirname(path)))) if (existsSync(parent)) syncPath(parent);
    replaceFile(plan, JSON.stringify({ keptName, deletions: [] } satisfies Plan));
    yield* moveInto(incoming, folder);
  }
  rmSync(plan);
  syncPath(metaFolder);
}

function* moveInto(source: string, target: string): Generator<void> {
  for (const entry of readdirSync(source, { withFileTypes: true })) {
    const [from, to] = [join(source, entry.name), join(target, entry.name)];
    if (entry.isDirectory() && found(to)?.isDirectory()) yield* moveInto(from, to);
    else {
      rmSync(to, { recursive: true, force: true });
      yield renameSync(from, to);
    }
  }
  syncPath(target);
  rmdirSync(source);
}

/** Lists the paths below `root`, except Cell's own files. A folder comes before its contents. */
async function listPaths(root: string, includes: (path: string, isFolder: boolean) => boolean): Promise<string[]> {
  const [paths, parents] = [[] as string[], [""]];
  for (const parent of parents) {
    for (const entry of readdirSync(join(root, parent), { withFileTypes: true })) {
      const path = join(parent, entry.name);
      if (isCellFile(join(root, path), entry.isSymbolicLink()) || !includes(path, entry.isDirectory())) continue;
      if (entry.isDirectory()) parents.push(path);
      if (paths.push(path) % 100 === 0) await new Promise(setImmediate);
    }
  }
  return paths;
}

/** Copies the paths durably into `target`, using hard links where possible. */
async function duplicate(source: string, paths: readonly string[], target: string): Promise<void> {
  await rm(target, { recursive: true, force: true });
  mkdirSync(target, 0o700);
  const unsynced = [target];
  for (const path of paths) {
    const [from, to, entry] = [join(source, path), join(target, path), found(join(source, path))];
    if (entry?.isDirectory()) mkdirSync(to, 0o700);
    else if (entry?.isFile()) {
      await link(from, to).catch(() => copyFile(from, to).then(() => utimes(to, entry.atime, entry.mtime)));
    } else if (entry?.isSymbolicLink()) symlinkSync(readlinkSync(from), to);
    if (entry?.isDirectory() || entry?.isFile()) unsynced.push(to);
  }
  for (const path of unsynced) {
    await using file = await open(path);
    await file.sync();
  }
}

function found(path: string): Stats | undefined {
  return tolerating(["ENOENT", "ENOTDIR", "ELOOP"], () => lstatSync(path));
}
