import { statSync } from "node:fs";
import { isAbsolute, normalize } from "node:path";
import { orElse } from "../../base/mod.ts";
import { joinPath, systemPath } from "../../host/sys/file_events/mod.ts";
import { HEADER } from "../capture/mod.ts";
import { blockBytesOf, isCellFile, linkTarget, namesIn, statusOf } from "../changes/mod.ts";
import { PathFilter } from "../watch/mod.ts";
import { findDatabases } from "./find_databases.ts";

/** Lists the databases below a folder that are shorter than their header says, as after an interrupted download. */
export function truncatedDatabases(folder: string): string[] {
  return findDatabases(folder).filter(({ path, header }) => {
    const file = joinPath(folder, path);
    const sizeOf = (suffix: string): number => orElse(() => statSync(systemPath(file + suffix)).size, 0);
    const hasPageCount = header.readUInt32BE(HEADER.changeCounter) === header.readUInt32BE(HEADER.validFor);
    // A log may have the missing pages.
    return hasPageCount && sizeOf("-wal") + sizeOf("-journal") === 0 &&
      sizeOf("") < header.readUInt32BE(HEADER.pageCount) * blockBytesOf(header);
  }).map(({ path }) => path).toArray().sort();
}

/**
 * Lists the symbolic links below a folder that would not lead to a file of a copy of that folder: those with an
 * absolute target, and those that climb out of it.
 */
export function outwardLinks(folder: string): string[] {
  const links = [] as string[];
  const parents = [""];
  const filter = new PathFilter([]);
  for (const parent of parents) {
    for (const name of orElse(() => namesIn(joinPath(folder, parent)), [])) {
      const path = joinPath(parent, name);
      const entry = orElse(() => statusOf(joinPath(folder, path)), undefined);
      if (entry === undefined) continue;
      if (filter.ignores(path, entry.isDirectory())) continue;
      if (entry.isDirectory()) parents.push(path);
      if (!entry.isSymbolicLink() || isCellFile(joinPath(folder, path), true)) continue;
      const target = orElse(() => linkTarget(joinPath(folder, path)), ".");
      if (isAbsolute(target) || normalize(joinPath(parent, target)).split("/")[0] === "..") links.push(path);
    }
  }
  return links.sort();
}
