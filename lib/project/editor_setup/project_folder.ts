import { join } from "node:path";
import { cacheDirectory } from "../../host/home/mod.ts";
import { foldersAbove, projectRootOf } from "../../host/file_trust/mod.ts";

/**
 * Returns the root of a file's project, or the file's own folder if no trusted file marks a root. If other users can
 * write to the folder, returns a folder in the cache instead.
 */
export function projectFolder(file: string): string {
  return projectRootOf(file) ?? join(cacheDirectory(), "projects", Bun.hash(foldersAbove(file)[0]!).toString(36));
}

/** Returns the folder of a project's type declarations. */
export function typesFolder(project: string): string {
  return join(project, ".cell", "types");
}
