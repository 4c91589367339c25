import { dirname, join, relative } from "node:path";
import { projectRootOf } from "../../../host/file_trust/mod.ts";

/** The suffix of the declaration files that `cell expand` writes. */
const EXPANSION_SUFFIX = ".expand.d.ts";

/**
 * Whether a path is a declaration file written by `cell expand`. Outside `.cell/types`, a file with that suffix is the
 * user's.
 */
export function isExpansionFile(path: string): boolean {
  return path.endsWith(EXPANSION_SUFFIX) && dirname(path).endsWith("/.cell/types");
}

/** Whether a source text may have a tag `@expand`. The word also counts outside of comments. */
export function mayHaveTags(text: string): boolean {
  return text.includes("@expand");
}

/**
 * The declaration with the properties that macros add to the types of a source file: `.cell/types/shop.expand.d.ts` for
 * `shop.ts`, `.cell/types/src+shop.expand.d.ts` for `src/shop.ts`. The folder is flat, because the tsconfig.json of
 * `cell new` includes only `.cell/types/*.d.ts`. Undefined if the file has no project, see `projectRootOf`.
 */
export function expansionFileOf(source: string, project = projectRootOf(source)): string | undefined {
  if (project === undefined) return undefined;
  // Escape a leading dot, because the `include` patterns of tsconfig.json skip such files.
  const name = relative(project, source).replace(/\.ts$/, "")
    .replace(/^\.|[%+]/g, (character) => `%${character.charCodeAt(0).toString(16)}`)
    .replaceAll("/", "+");
  return join(project, ".cell", "types", name + EXPANSION_SUFFIX);
}
