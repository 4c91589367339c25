import { join } from "node:path";
import { foldersAbove } from "./find_trusted_upwards.ts";
import { canOthersAddTo, inspectPath, usersThatCount } from "./ownership.ts";

/** Any of these makes a folder the root of a project. The home is none: it has a `.cell`, but no types in it. */
const MARKS = ["tsconfig.json", "package.json", join(".cell", "types")];

/**
 * The root of the project that a file belongs to; the file's own folder when nothing marks one that counts. Undefined if
 * others can write that folder.
 */
export function projectRootOf(file: string): string | undefined {
  const root = markedRootOf(file);
  if (root !== undefined) return root;
  const [own] = foldersAbove(file) as [string];
  return canOthersAddTo(own, usersThatCount(file)) ? undefined : own;
}

/** The nearest folder at or above a file or folder with a mark that counts. */
export function markedRootOf(file: string): string | undefined {
  const users = usersThatCount(file);
  const counts = (path: string): boolean => {
    const found = inspectPath(path, users);
    return found !== undefined && found.objection === undefined;
  };
  return foldersAbove(file).find((folder) => MARKS.some((mark) => counts(join(folder, mark))));
}
