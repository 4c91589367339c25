import { readFileSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { addressPrefix, orElse, shellText } from "../../base/mod.ts";
import { findAbove } from "../../host/file_trust/mod.ts";
import { buildVariables } from "../../project/build/mod.ts";
import {
  type BuiltPackage,
  parseEnvironment,
  programSettings,
  type ServiceConfig,
  sourceFolder,
} from "../../package/mod.ts";

/**
 * Returns a warning if there is a `.env` file beside the source or at its project's root. A deploy does not read that
 * file, although users expect it to.
 */
export function unreadEnvFiles({ service, folder, config }: BuiltPackage): string[] {
  if (folder === undefined || config.files?.includes(".env")) return [];
  const project = dirname(findAbove(folder, "package.json").path ?? join(folder, "package.json"));
  const found = [folder, sourceFolder({ folder, config }), project].map((place) => join(place, ".env")).find((path) =>
    statSync(path, { throwIfNoEntry: false })?.isFile()
  );
  if (found === undefined || orElse(() => providesAll([config], found), false)) return [];
  return [warningOf(service, found)];
}

/**
 * Returns a warning for each `.env` of an application with a variable that its readers lack. The readers of the one in
 * `root` are all services, with the `configs`. An import has taken the values of the `carried` files along.
 */
export function unreadAppEnvFiles(
  root: string,
  packages: readonly BuiltPackage[],
  configs: readonly ServiceConfig[],
  carried: readonly string[],
): string[] {
  const own = packages.filter(({ config }) => !config.files?.includes(".env"))
    .map(({ service, folder, config }) => ({ service, path: join(folder!, ".env"), readers: [config] }));
  return [{ service: "SERVICE", path: join(root, ".env"), readers: configs }, ...own]
    .filter(({ path }) => !carried.includes(path) && statSync(path, { throwIfNoEntry: false })?.isFile())
    .filter(({ path, readers }) => !orElse(() => providesAll(readers, path), false))
    .map(({ service, path }) => warningOf(service, path));
}

function warningOf(service: string, path: string): string {
  const shown = relative(process.cwd(), path);
  return `${shown} is neither packed nor read. To give its variables to the service: cell secret set ${service} --env-file ${
    shellText(shown)
  }`;
}

/** Whether the settings, the build or Cell provide each variable that has a value in a file. Throws if it is malformed. */
function providesAll(configs: readonly ServiceConfig[], path: string): boolean {
  const variables = parseEnvironment([], readFileSync(path, "utf8"), path);
  const namesIn = ({ secrets = [], env, build }: ServiceConfig): string[] => [
    ...secrets,
    ...Object.keys({ ...env, ...build && buildVariables(variables) }),
  ];
  const addresses = configs.flatMap((config) => programSettings(config).uses).map(addressPrefix)
    .flatMap((prefix) => [`${prefix}HOST`, `${prefix}PORT`]);
  const provided = ["HOST", "PORT", ...addresses, ...configs.flatMap(namesIn)];
  return Object.entries(variables).every(([name, value]) => value === "" || provided.includes(name));
}
