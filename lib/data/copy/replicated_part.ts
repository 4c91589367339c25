import { existsSync } from "node:fs";
import { joinPath, systemPath } from "../../host/sys/file_events/mod.ts";
import { FileTable } from "../changes/mod.ts";
import { CACHE_TAG, PathFilter } from "../watch/mod.ts";

/** Returns a table without excluded files and caches, which differ from node to node. The entries are not copied. */
export function replicatedPart(folder: string, table: FileTable, exclude: readonly string[]): FileTable {
  const [part, filter] = [new FileTable(), new PathFilter(exclude)];
  for (const entry of table.entries.values()) {
    const { kind, path } = entry;
    if (filter.ignores(path, kind === "folder")) continue;
    const location = joinPath(folder, path);
    if (kind === "folder" && existsSync(systemPath(joinPath(location, CACHE_TAG)))) filter.readTag(path, location);
    part.set(entry);
  }
  return part;
}
