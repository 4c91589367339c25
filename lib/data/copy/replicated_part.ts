import { joinPath } from "../../host/sys/file_events/mod.ts";
import type { FileTable } from "../changes/mod.ts";
import { PathFilter } from "../watch/mod.ts";

/** Resolves to the present table without excluded files and caches, which differ from node to node. */
export function replicatedPart(folder: string, table: FileTable, exclude: readonly string[]): Promise<FileTable> {
  const filter = new PathFilter(exclude);
  return table.filter(({ kind, path }) => {
    if (filter.ignores(path, kind === "folder")) return false;
    if (kind === "folder") filter.readTag(path, joinPath(folder, path));
    return true;
  });
}
