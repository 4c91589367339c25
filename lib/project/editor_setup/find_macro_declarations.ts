import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expansionFileOf, isExpansionFile, mayHaveTags } from "../../schema/typescript/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { typesFolder } from "./project_folder.ts";

/**
 * The declarations of `cell expand` for a check of these sources: all of the project, as tsc sees them, and those of
 * sources that lie in another project. The project has its folder of types already.
 */
export function expansionDeclarations(project: string, sources: readonly string[]): string[] {
  const folder = typesFolder(project);
  const own = readdirSync(folder).map((name) => join(folder, name)).filter(isExpansionFile);
  const others = sources.filter((source) => mayHaveTags(textIfReadable(source) ?? ""))
    .flatMap((source) => expansionFileOf(source) ?? []).filter(existsSync);
  return [...new Set([...own, ...others])];
}
