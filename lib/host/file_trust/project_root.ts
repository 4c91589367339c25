import { join } from "node:path";
import { foldersAbove } from "./find_trusted_upwards.ts";
import { canOthersAddTo, inspectPath, usersThatCount } from "./ownership.ts";

/** The entries that mark a project's root. A user's home folder does not match, because its `.cell` has no `types`. */
const MARKS = ["tsconfig.json", "package.json", join(".cell", "types")];

/**
 * Returns the root of a file's project. Without a trusted root marker, returns the file's own folder, or undefined if
 * others can write that folder.
 */
export function projectRootOf(file: string): string | undefined {
  const root = markedRootOf(file);
  if (root !== undefined) return root;
  const [own] = foldersAbove(file) as [string];
  return canOthersAddTo(own, usersThatCount(file)) ? undefined : own;
}

/** Returns the nearest folder at or above a path that contains a trusted root marker. */
export function markedRootOf(file: string): string | undefined {
  const users = usersThatCount(file);
  const counts = (path: string): boolean => {
    const found = inspectPath(path, users);
    return found !== undefined && found.objection === undefined;
  };
  return foldersAbove(file).find((folder) => MARKS.some((mark) => counts(join(folder, mark))));
}
