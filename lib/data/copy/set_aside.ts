import { mkdirSync, renameSync, rmSync, statfsSync, statSync } from "node:fs";
import { open } from "node:fs/promises";
import { CellError, formatSize, periodicYield } from "../../base/mod.ts";
import { folderOf, joinPath, nameOf, systemPath } from "../../host/sys/file_events/mod.ts";
import { namesIfReadable, syncPath } from "../../host/sys/mod.ts";
import {
  attributesOf,
  type Change,
  copyWithHoles,
  duplicateTree,
  type FileTable,
  parentOf,
  removeTree,
  setAttributes,
  statusOf,
  type TableEntry,
} from "../changes/mod.ts";
import { isNeverCopied, PathFilter } from "../watch/mod.ts";
import { makeMetaFolder } from "./state_file.ts";

/**
 * Why a node saved its files before replication overwrote them. "tail": a former owner's files, whose extra writes were
 * never acknowledged. "diverged": files that may contain acknowledged writes.
 */
export type SetAsideKind = "tail" | "diverged";

/** The folder that `setAsideExcluded` fills. */
const EXCLUDED_FOLDER = "excluded";
/** Ends the name of a "diverged" folder that has a whole history. Earlier versions of Cell list it too. */
const FORK_SUFFIX = "-fork";

/** Lists the folders in which a node saved its own files before replication overwrote them. */
export function setAsideFolders(metaFolder: string): string[] {
  const names = namesIfReadable(metaFolder).filter((name) => /^(?:tail|diverged)-/.test(name));
  return names.sort().map((name) => joinPath(metaFolder, name));
}

/** Whether a folder of set-aside files is of the kind "tail". */
export function isTail(folder: string): boolean {
  return nameOf(folder).startsWith("tail-");
}

/** Whether a folder of set-aside files has a whole history, which the owner lacks. */
export function isFork(folder: string): boolean {
  return folder.endsWith(FORK_SUFFIX);
}

/** Durably copies all of `folder`, which `table` describes. Returns the new folder, which appears only when complete. */
export async function setAsideFork(folder: string, table: FileTable, metaFolder: string): Promise<string> {
  const draft = joinPath(metaFolder, "incomplete-history");
  try {
    await duplicateTree(folder, table.entries.keys(), draft, "copy");
    const target = joinPath(metaFolder, newSetAsideName(metaFolder, "diverged") + FORK_SUFFIX);
    renameSync(draft, target);
    syncPath(metaFolder);
    return target;
  } finally {
    await removeTree(draft);
  }
}

/**
 * Links a former owner's excluded files into the folder `excluded`, in place of those of its previous ownership. No other
 * node has these files, and the new owner is about to remove them from this copy. Throws RESOURCE_EXHAUSTED if they do
 * not fit.
 */
export async function setAsideExcluded(
  folder: string,
  files: Iterable<TableEntry>,
  exclude: readonly string[],
  metaFolder: string,
): Promise<void> {
  if (exclude.length === 0) return;
  const filter = new PathFilter(exclude);
  const paths = new Set<string>();
  const add = (path: string): void => {
    if (path === "" || paths.has(path)) return;
    add(parentOf(path));
    paths.add(path);
  };
  let bytes = 0;
  const step = periodicYield();
  for (const entry of files) {
    await step();
    if (!filter.ignores(entry.path, false) || isNeverCopied(entry.path, false)) continue;
    add(entry.path);
    if (entry.kind === "file") bytes += entry.size;
  }
  if (paths.size === 0) return;
  makeMetaFolder(metaFolder);
  assertRoomFor(bytes, folder, metaFolder);
  await duplicateTree(folder, paths, joinPath(metaFolder, EXCLUDED_FOLDER), "link");
}

/** Files on another disk cannot be linked. Their copies may take half of the free space, since the agent needs some too. */
function assertRoomFor(bytes: number, folder: string, metaFolder: string): void {
  if (statSync(folder).dev === statSync(metaFolder).dev) return;
  const { bavail, bsize } = statfsSync(metaFolder);
  if (bytes <= bavail * bsize / 2) return;
  const files = `${folder} has ${formatSize(bytes)} of excluded files`;
  throw new CellError("RESOURCE_EXHAUSTED", `${files}, too much to set aside in ${metaFolder}. Move or delete them`);
}

/**
 * Returns the name of a new folder for saving files that replication will overwrite. For the kind "tail"
 * (unacknowledged writes) it deletes the earlier folders of that kind, since each crash may leave one.
 */
export function newSetAsideName(metaFolder: string, kind: SetAsideKind): string {
  for (const folder of kind === "tail" ? setAsideFolders(metaFolder) : []) {
    if (isTail(folder)) rmSync(folder, { recursive: true, force: true });
  }
  return `${kind}-${new Date().toISOString().replace(/[-:]/g, "")}`;
}

/** Returns the paths whose contents a change replaces or removes. `table` describes the folder before the change. */
export function overwrittenPaths(change: Change, table: FileTable): string[] {
  const { kind, path } = change;
  if (kind === "rename") return [path, change.from];
  const isHarmless = kind === "write" || kind === "patch" || kind === "attributes" ||
    (kind === "folder" && table.entries.get(path)?.kind === kind);
  return isHarmless ? [] : [path];
}

/**
 * Durably copies the files at or below `path` into `target`, unless it already has them. `table` describes `folder`,
 * and the path "" selects all of it.
 */
export async function setAside(folder: string, table: FileTable, path: string, target: string): Promise<void> {
  const isFolder = path === "" || table.entries.get(path)?.kind === "folder";
  const paths = isFolder ? table.entries.keys(path === "" ? "" : `${path}/`) : [path].values();
  for (
    const one of paths.filter((one) => table.entries.get(one)?.kind === "file" && !statusOf(joinPath(target, one)))
  ) {
    const source = joinPath(folder, one);
    const draft = joinPath(folderOf(target), "draft");
    const found = statusOf(source);
    // The copy of a pipe would never end.
    if (!found?.isFile()) {
      throw new CellError("UNAVAILABLE", `setting ${source.toWellFormed()} aside: it is no longer a file`);
    }
    try {
      await copyWithHoles(systemPath(source), draft);
      setAttributes(draft, statusOf(draft)!, attributesOf(found));
      await using file = await open(draft);
      await file.sync();
      mkdirSync(systemPath(folderOf(joinPath(target, one))), { recursive: true, mode: 0o700 });
      renameSync(draft, systemPath(joinPath(target, one)));
    } finally {
      rmSync(draft, { force: true });
    }
    for (let above = joinPath(target, one); above !== folderOf(target);) syncPath(systemPath(above = folderOf(above)));
  }
}
