import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expansionFileOf, isExpansionFile, mayHaveTags } from "../../schema/typescript/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { typesFolder } from "./project_folder.ts";

/**
 * Returns the declaration files from `cell expand` that a check of these sources needs: all in the project, as for tsc,
 * and those of sources in other projects. The project's types folder must exist.
 */
export function expansionDeclarations(project: string, sources: readonly string[]): string[] {
  const folder = typesFolder(project);
  const own = readdirSync(folder).map((name) => join(folder, name)).filter(isExpansionFile);
  const others = sources.filter((source) => mayHaveTags(textIfReadable(source) ?? ""))
    .flatMap((source) => expansionFileOf(source) ?? []).filter(existsSync);
  return [...new Set([...own, ...others])];
}
