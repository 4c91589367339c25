import { constants, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { copyFile, open } from "node:fs/promises";
import { dirname, join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { syncPath } from "../../host/sys/mod.ts";
import type { FileTable } from "../changes/mod.ts";

/** "tail": a former owner's files, whose further writes were never answered. "diverged": files that may have answered writes. */
export type SetAsideKind = "tail" | "diverged";

/** The folders of a copy's files that were set aside. */
export function setAsideFolders(metaFolder: string): string[] {
  return orElse(() => readdirSync(metaFolder), []).filter((name) => /^(?:tail|diverged)-/.test(name)).sort().map((
    name,
  ) => join(metaFolder, name));
}

/** The name for a new folder. Each crash may leave a tail, so only the last one is kept. */
export function newSetAsideName(metaFolder: string, kind: SetAsideKind): string {
  for (const folder of kind === "tail" ? setAsideFolders(metaFolder) : []) {
    if (folder.startsWith(join(metaFolder, kind))) rmSync(folder, { recursive: true, force: true });
  }
  return `${kind}-${new Date().toISOString().replace(/[-:]/g, "")}`;
}

/** Copies the files at or below `path` durably, unless `target` has them. `table` describes `folder`; "" is all of it. */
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
