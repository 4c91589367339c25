import { constants, existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { copyFile, open, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { syncPath } from "../../host/sys/mod.ts";
import type { Change, FileTable } from "../changes/mod.ts";

/**
 * Why a node saved its files before replication overwrote them. "tail": a former owner's files, whose extra writes were
 * never acknowledged. "diverged": files that may contain acknowledged writes.
 */
export type SetAsideKind = "tail" | "diverged";

/** Ends the name of a "diverged" folder that has a whole history. Earlier versions of Cell list it too. */
const FORK_SUFFIX = "-fork";

/** Lists the folders in which a node saved its own files before replication overwrote them. */
export function setAsideFolders(metaFolder: string): string[] {
  return orElse(() => readdirSync(metaFolder), []).filter((name) => /^(?:tail|diverged)-/.test(name)).sort().map((
    name,
  ) => join(metaFolder, name));
}

/** Whether a folder of set-aside files is of the kind "tail". */
export function isTail(folder: string): boolean {
  return basename(folder).startsWith("tail-");
}

/** Whether a folder of set-aside files has a whole history, which the owner lacks. */
export function isFork(folder: string): boolean {
  return folder.endsWith(FORK_SUFFIX);
}

/** Durably copies all of `folder`, which `table` describes. Returns the new folder, which appears only when complete. */
export async function setAsideFork(folder: string, table: FileTable, metaFolder: string): Promise<string> {
  const draft = join(metaFolder, "incomplete-history");
  const removeDraft = (): Promise<void> => rm(draft, { recursive: true, force: true });
  await removeDraft();
  try {
    const entries = [...table.entries.values()];
    const folders = [draft, ...entries.filter(({ kind }) => kind === "folder").map(({ path }) => join(draft, path))];
    for (const path of folders) mkdirSync(path, { recursive: true, mode: 0o700 });
    await setAside(folder, table, "", draft);
    for (const entry of entries) if (entry.kind === "link") symlinkSync(entry.target, join(draft, entry.path));
    for (const path of folders) syncPath(path);
    const target = join(metaFolder, newSetAsideName(metaFolder, "diverged") + FORK_SUFFIX);
    renameSync(draft, target);
    syncPath(metaFolder);
    return target;
  } finally {
    await removeDraft();
  }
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
  const isHarmless = kind === "write" || kind === "attributes" ||
    (kind === "folder" && table.entries.get(path)?.kind === kind);
  return isHarmless ? [] : [path];
}

/**
 * Durably copies the files at or below `path` into `target`, unless it already has them. `table` describes `folder`,
 * and the path "" selects all of it.
 */
export async function setAside(folder: string, table: FileTable, path: string, target: string): Promise<void> {
  const isFolder = path === "" || table.entries.get(path)?.kind === "folder";
  const paths = isFolder
    ? [...table.entries.keys()].filter((one) => path === "" || one.startsWith(`${path}/`))
    : [path];
  for (const one of paths.filter((one) => table.entries.get(one)?.kind === "file" && !existsSync(join(target, one)))) {
    const draft = join(dirname(target), "draft");
    try {
      await copyFile(join(folder, one), draft, constants.COPYFILE_FICLONE);
      await using file = await open(draft);
      await file.sync();
      mkdirSync(dirname(join(target, one)), { recursive: true, mode: 0o700 });
      renameSync(draft, join(target, one));
    } finally {
      rmSync(draft, { force: true });
    }
    for (let above = join(target, one); above !== dirname(target);) syncPath(above = dirname(above));
  }
}
