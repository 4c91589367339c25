import { constants, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { copyFile, open } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { syncPath } from "../../host/sys/mod.ts";
import type { FileTable } from "../changes/mod.ts";

/**
 * Why a node saved its files before replication overwrote them. "tail": a former owner's files, whose extra writes were
 * never acknowledged. "diverged": files that may contain acknowledged writes.
 */
export type SetAsideKind = "tail" | "diverged";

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
