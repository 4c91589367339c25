import { existsSync, lstatSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { foldersAbove } from "../../host/file_trust/mod.ts";
import { homePlaces, resolvedPath } from "../../host/sandbox/mod.ts";
import { namesIfReadable } from "../../host/sys/mod.ts";
import { isInside } from "./file_patterns.ts";
import type { NeededFiles } from "./needed_files.ts";

/**
 * The maximum number of a project folder's entries that are mounted into the sandbox that test-loads npm packages. A
 * larger folder, such as /tmp, does not count as a project, and the sandbox sees only the needed files.
 */
const PROJECT_ENTRIES_MAX = 256;

/**
 * Returns the paths that the sandbox may read while it test-loads npm packages in the source folder: everything that
 * could become part of the package. These are the resolvable npm packages, the needed files, and the project folder's
 * entries except dotfiles. A Cell home inside the project is excluded.
 */
export function trialPaths({ content, projectFolder }: NeededFiles): string[] {
  const folders = new Set([...new Set([...content.files].map(dirname))].flatMap(foldersAbove));
  const installed = outermost([...folders].map((folder) => join(folder, "node_modules")).filter(existsSync));
  const project = resolvedPath(projectFolder);
  const homes = homePlaces().filter((place) => place === project || !isInside(project, place));
  const entries = namesIfReadable(projectFolder).filter((name) => !name.startsWith("."))
    .filter((name) => !homes.some((place) => isInside(join(project, name), place)))
    .map((name) => join(projectFolder, name)).filter((path) => !isLink(path));
  return outermost([
    ...installed,
    ...installed.flatMap(linkedPackages),
    ...entries.length <= PROJECT_ENTRIES_MAX ? entries : [],
    ...content.files,
  ]);
}

/** The folders of the packages that `npm link` or a workspace has put into a `node_modules`. */
function linkedPackages(folder: string): string[] {
  return namesIfReadable(folder).flatMap((name) => {
    const path = join(folder, name);
    if (name.startsWith("@")) return linkedPackages(path);
    return isLink(path) && existsSync(join(path, "package.json")) ? [realpathSync(path)] : [];
  });
}

function isLink(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
}

/** Leaves out each path that lies in another one. */
function outermost(paths: readonly string[]): string[] {
  const kept: string[] = [];
  for (const path of [...new Set(paths)].sort((a, b) => a.length - b.length)) {
    if (!kept.some((folder) => isInside(path, folder))) kept.push(path);
  }
  return kept;
}
