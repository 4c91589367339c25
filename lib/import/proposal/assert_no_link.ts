import { lstatSync } from "node:fs";
import { dirname, join } from "node:path";
import { CellError } from "../../base/mod.ts";
import type { ProjectFolder } from "./project_folder.ts";

/** Throws FAILED_PRECONDITION if a folder of the project, or one above it, is a link. */
export function assertNoLink(project: ProjectFolder, folder: string): void {
  for (let path = folder; path !== dirname(path); path = dirname(path)) {
    if (!lstatSync(join(project.path, path), { throwIfNoEntry: false })?.isSymbolicLink()) continue;
    throw new CellError(
      "FAILED_PRECONDITION",
      `${path} is a link, which may lead out of the project. Make it a folder`,
    );
  }
}
