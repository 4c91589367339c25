import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { attempting, CellError, orElse } from "../../base/mod.ts";
import { unreadTomlFiles } from "../../host/toml/mod.ts";
import { CONFIG_FILE, configFile, isAppFolder } from "../../package/mod.ts";

/**
 * The folders below `root` that have a `cell.toml`, without `node_modules`, dot folders and other applications. The search does
 * not enter a service, whose build may copy its `cell.toml`. A link counts only if it leads directly to a service.
 */
export function findServiceFolders(root: string): string[] {
  const found = new Map<string, string>();
  const search = (folder: string): void => {
    for (const entry of readdirSync(folder, { withFileTypes: true }).sort((a, b) => a.name < b.name ? -1 : 1)) {
      if (entry.isFile() || entry.name === "node_modules" || entry.name.startsWith(".")) continue;
      const path = join(folder, entry.name);
      if (!orElse(() => statSync(path).isDirectory(), false) || isAppFolder(path)) continue;
      if (!existsSync(configFile(path))) {
        const [unread] = unreadTomlFiles(path, CONFIG_FILE);
        if (unread !== undefined) throw new CellError("INVALID_ARGUMENT", unread);
        if (entry.isDirectory()) search(path);
      } else if (entry.isDirectory() || !found.has(realpathSync(path))) found.set(realpathSync(path), path);
    }
  };
  // Fail instead of skipping an unreadable folder. A service in it would seem to have left the application, and
  // `--prune` would remove it.
  attempting(`looking for services in ${root}`, "INVALID_ARGUMENT", () => search(root));
  return [...found.values()];
}

/** The folder of the application that contains `path`, or is `path`; undefined if there is none. */
export function appFolderAround(path: string): string | undefined {
  for (let folder = resolve(path);; folder = dirname(folder)) {
    if (isAppFolder(folder)) return folder;
    if (folder === dirname(folder)) return undefined;
  }
}
