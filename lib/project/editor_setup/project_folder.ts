import { join } from "node:path";
import { cacheDirectory } from "../../host/home/mod.ts";
import { foldersAbove, projectRootOf } from "../../host/file_trust/mod.ts";

/**
 * The root of the project that a file belongs to; the file's own folder when nothing marks one that counts. A folder that
 * others can write is no place for what is written into a project: it has one in the cache.
 */
export function projectFolder(file: string): string {
  return projectRootOf(file) ?? join(cacheDirectory(), "projects", Bun.hash(foldersAbove(file)[0]!).toString(36));
}

/** Where a project's declarations lie. */
export function typesFolder(project: string): string {
  return join(project, ".cell", "types");
}
