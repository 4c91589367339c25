import { existsSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { CellError } from "../../base/mod.ts";
import { foldersAbove, inspectPath, usersThatCount } from "../../host/file_trust/mod.ts";
import { configFile, dataSettings, isAppFolder, readServiceConfig } from "../../package/mod.ts";

/**
 * Warns if a source has no `cell.toml` in its `folder`, and one in a parent folder, which is ignored, would protect the
 * service. `source` is the file or folder that is deployed.
 */
export function ignoredConfigWarning(source: string, folder: string): string[] {
  if (existsSync(configFile(folder))) return [];
  const path = foldersAbove(folder).map(configFile)
    .find((path) => existsSync(path) && inspectPath(path, usersThatCount(folder))?.objection === undefined);
  if (path === undefined) return [];
  const root = dirname(path);
  // The file of an application has no settings of a service.
  if (isAppFolder(root)) return [];
  const unread = `${relative(process.cwd(), path)} is not read, because it does not stand beside the source`;
  try {
    const config = readServiceConfig(root);
    const { capsid, allow, entry } = config;
    const tables = [capsid && "[cell.capsid]", allow && "[cell.access]", dataSettings(config) && "[cell.data]"]
      .filter((table) => table !== undefined);
    const isOfAnother = entry !== undefined && !`${resolve(root, entry)}/`.startsWith(`${resolve(source)}/`);
    if (tables.length === 0 || isOfAnother) return [];
    const remedy = entry === undefined
      ? "Move it there, or name the source in it as [cell] entry and deploy"
      : "Deploy";
    return [`${unread}: the service runs without its ${tables.join(" and ")}. ${remedy} the folder ${root}`];
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    return [unread];
  }
}
