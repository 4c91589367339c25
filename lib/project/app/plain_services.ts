import { existsSync, readdirSync } from "node:fs";
import { basename, join, relative, resolve } from "node:path";
import { CellError, nameList, shellText, tolerating } from "../../base/mod.ts";
import { CONFIG_FILE, configFile, isAppFolder, serviceSource } from "../../package/mod.ts";
import { scanImports } from "../../service/mod.ts";

/** Matches the folders that hold other code than services. */
const OTHER_CODE = /^(?:\..*|node_modules|dist|build|src|lib|shared|common|types|scripts|tests?|__tests__|docs?)$/i;

/**
 * Returns the services in a folder that is neither an application nor a service itself: each folder directly in it that
 * has a `cell.toml`, or an obvious TypeScript entry which no other of them imports as a file.
 */
export function findPlainServices(root: string): string[] {
  if (existsSync(configFile(root)) || tolerating(CellError, () => serviceSource(root, undefined))) return [];
  return servicesDirectlyIn(root);
}

/** Like `findPlainServices`, whatever `root` itself is. */
export function servicesDirectlyIn(root: string): string[] {
  const folders = readdirSync(root, { withFileTypes: true }).filter((entry) => entry.isDirectory())
    .map(({ name }) => resolve(root, name)).filter((folder) => !isAppFolder(folder)).sort();
  const entries = new Map(
    folders.filter((folder) => !OTHER_CODE.test(basename(folder))).flatMap((folder) => {
      const source = tolerating(CellError, () => serviceSource(folder, undefined));
      return source?.kind === "typescript" ? [[folder, source.file] as const] : [];
    }),
  );
  const imported = new Set(
    entries.values().flatMap((entry) => [...scanImports(entry).files].filter((file) => file !== entry)),
  );
  return folders.filter((folder) =>
    existsSync(configFile(folder)) || (entries.has(folder) && !imported.has(entries.get(folder)!))
  );
}

/** Returns the entry file of each TypeScript service among `folders`, by its name. Skips folders without a clear entry. */
export function typedEntries(folders: readonly string[]): Map<string, string> {
  return new Map(folders.flatMap((folder) => {
    const source = tolerating(CellError, () => serviceSource(folder, undefined));
    return source?.kind === "typescript" ? [[source.name, source.file] as const] : [];
  }));
}

/** Returns the shell commands that write the missing settings, so that `services` become the application `root`. */
export function appFilesCommand(root: string, services: readonly string[]): string {
  const shown = (folder: string): string => shellText(relative(".", join(folder, CONFIG_FILE)));
  const missing = services.filter((folder) => !existsSync(configFile(folder)));
  return [
    ...isAppFolder(root) ? [] : [`echo '[app]' > ${shown(root)}`],
    ...missing.length === 0 ? [] : [`touch ${missing.map(shown).join(" ")}`],
  ].join(" && ");
}

/** Throws INVALID_ARGUMENT if a folder has services, but is no application yet. */
export function assertNoPlainServices(root: string): void {
  const services = findPlainServices(root);
  if (services.length === 0) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `${resolve(root)} has services in ${nameList(services.map((folder) => basename(folder)))}, but no ${CONFIG_FILE} ` +
      `that makes them an application. Write it, and repeat this command:\n  ${appFilesCommand(root, services)}`,
  );
}
