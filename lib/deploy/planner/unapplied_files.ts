import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { orElse } from "../../base/mod.ts";
import { configFile, isAppFolder } from "../../package/mod.ts";
import { appFolderAround } from "../../project/app/mod.ts";
import { shownPath } from "../app/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { unreadAppEnvFiles } from "../packages/mod.ts";
import type { Draft } from "./draft.ts";

/** The files that an import translates. Only a project with one of them loads the import's code. */
const IMPORTED = /^(?:(?:docker-)?compose\.ya?ml|procfile(?:\.txt)?|dockerfile|containerfile|package\.json)$/i;
/** How deep, and through how many folders, a service is searched for further `cell.toml` files. */
const DEPTH_MAX = 2;
const FOLDERS_MAX = 200;

/** Warns of the files that a user may expect to count, and that this deploy does not read. */
export async function checkUnappliedFiles(context: Context, { scope, services }: Draft): Promise<void> {
  const packages = services.filter(({ source, built }) =>
    typeof source === "string" && built.hasConfig && resolve(source) === built.folder
  ).map(({ built }) => built);
  if (packages.length === 0) return;
  const project = scope === undefined ? packages[0]!.folder! : appFolderAround(packages[0]!.folder!)!;
  const compared = readdirSync(project).some((name) => IMPORTED.test(name))
    ? await (await import("./stale_import.ts")).compareWithImport(project)
    : undefined;
  report(context, "import-stale", undefined, compared?.warnings ?? []);
  if (scope !== undefined) {
    const all = [...packages.map(({ config }) => config), ...scope.shared.map(({ config }) => config)];
    report(context, "env-file-unread", undefined, unreadAppEnvFiles(project, packages, all, compared?.carried ?? []));
  }
  for (const { service, folder } of packages) {
    const texts = innerConfigs(folder!).map((path) =>
      `${shownPath(path)} is not read, because it lies inside the service ${service}. To run it, deploy its folder`
    );
    report(context, "config-ignored", service, texts);
  }
}

/** Finds the `cell.toml` files below a service's folder, except copies of its own that a build has made. */
function innerConfigs(root: string): string[] {
  const textIn = (folder: string): string | undefined =>
    orElse(() => readFileSync(configFile(folder), "utf8"), undefined);
  const below = (folder: string): string[] =>
    orElse(() => readdirSync(folder, { withFileTypes: true }), [])
      .filter((entry) => entry.isDirectory() && entry.name !== "node_modules" && !entry.name.startsWith("."))
      .map(({ name }) => join(folder, name));
  const found: string[] = [];
  let folders = [root];
  for (let depth = 0; depth < DEPTH_MAX; depth++) {
    const { configured = [], others = [] } = Object.groupBy(
      folders.flatMap(below).slice(0, FOLDERS_MAX),
      (folder) => existsSync(configFile(folder)) ? "configured" : "others",
    );
    found.push(...configured.filter((folder) => !isAppFolder(folder) && textIn(folder) !== textIn(root)));
    folders = others;
  }
  return found.map(configFile);
}
