import { readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { CellError, orElse, tolerating, UsageError } from "../../lib/base/mod.ts";
import { configIn, serviceSource, sourceEntry } from "../../lib/package/mod.ts";
import { findPlainServices, findServiceFolders, isAppFolder, typedEntries } from "../../lib/project/app/mod.ts";

const SOURCE_NAME = /(?<!\.d)\.[cm]?tsx?$/;

/**
 * Returns the files that an operand stands for: a file itself, the entry of a service's folder, those of a folder of
 * services, or else the TypeScript files in a folder. Throws for a foreign program or a site, which has no types.
 */
export function filesOf(path: string): string[] {
  const source = tolerating(CellError, () => serviceSource(path, undefined));
  if (source !== undefined && source.kind !== "typescript") sourceEntry(path, undefined);
  if (!orElse(() => statSync(path).isDirectory(), false)) return [path];
  if (source?.kind === "typescript") return [source.file];
  // A fault in the settings is the cause, and not the files.
  configIn(resolve(path));
  const entries = [...typedEntries(isAppFolder(path) ? findServiceFolders(path) : findPlainServices(path)).values()];
  const own = readdirSync(path).filter((name) => SOURCE_NAME.test(name)).sort().map((name) => join(path, name));
  if (entries.length + own.length > 0) return [...entries, ...own];
  throw new UsageError(
    `${path === "." ? "this folder" : path} has no TypeScript file and no service. To start one: cell new NAME`,
  );
}

/** Whether a folder is a foreign program or a site, which has only settings to check. Throws if those are faulty. */
export function isUntypedService(folder: string): boolean {
  configIn(resolve(folder));
  const source = tolerating(CellError, () => serviceSource(folder, undefined));
  return source !== undefined && source.kind !== "typescript";
}
