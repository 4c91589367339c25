import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { findAbove, foldersAbove, realPath } from "./find_trusted_upwards.ts";
import { packageJsonTargets } from "./package_json_targets.ts";
import { describeRefusal, inspectPath, type Objection, usersThatCount } from "./ownership.ts";
import { beginningWith, type Refusal } from "./import_refusal.ts";

/** The first part of a specifier that names a package, with its scope. */
const PACKAGE_NAME = /^(?:@[^/]+\/)?[^./@#][^/]*/;

/** What is offered as packages around a source file and does not count. */
export function untrustedPackages(source: string): Refusal[] {
  const users = usersThatCount(source);
  const folders = foldersAbove(source);
  // The nearest package.json decides, so those above one that counts offer nothing.
  const scope = dirname(findAbove(source, "package.json").path ?? "/");
  return folders.flatMap((folder, index) => {
    // The source, or the folder that it lies in: nobody needs a package to get there.
    const own = index === 0 ? realPath(source) : `${folders[index - 1]}/`;
    const refuse = (name: string, modulesOf: (path: string) => string[]): Refusal[] => {
      const path = join(folder, name);
      const objection = inspectPath(path, users)?.objection;
      if (objection === undefined) return [];
      return [{ path, reason: reasonFor(path, objection), modules: beginningWith(modulesOf(path), own) }];
    };
    return [
      ...refuse("node_modules", (path) => [`${path}/`]),
      ...(folder.length < scope.length ? [] : refuse("package.json", (path) => packageJsonTargets(path, users))),
    ];
  });
}

/** The node_modules in which a package is found first on the way up from its importer. */
export function placeOf(specifier: string, importer: string): string | undefined {
  const name = PACKAGE_NAME.exec(specifier)?.[0];
  if (name === undefined) return undefined;
  return foldersAbove(importer).map((folder) => join(folder, "node_modules")).find((path) =>
    existsSync(join(path, name))
  );
}

/** Why an installed package does not count for a source file, and what to do; undefined if it counts or is not installed. */
export function objectionToPackage(specifier: string, importer: string, source: string): string | undefined {
  const path = placeOf(specifier, importer);
  if (path === undefined) return undefined;
  const objection = inspectPath(path, usersThatCount(source))?.objection;
  return objection && reasonFor(path, objection);
}

function reasonFor(path: string, objection: Objection): string {
  const advice = objection.remedy === undefined ? ". Install the package beside the file that imports it" : "";
  return describeRefusal(path, objection) + advice;
}
