import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { findAbove, foldersAbove, realPath } from "./find_trusted_upwards.ts";
import { packageJsonTargets } from "./package_json_targets.ts";
import { describeRefusal, inspectPath, type Objection, usersThatCount } from "./ownership.ts";
import { beginningWith, type Refusal } from "./import_refusal.ts";

/** The first part of a specifier that names a package, with its scope. */
const PACKAGE_NAME = /^(?:@[^/]+\/)?[^./@#][^/]*/;

/** Returns refusals for the untrusted node_modules and package.json files above a source file. */
export function untrustedPackages(source: string): Refusal[] {
  const users = usersThatCount(source);
  const folders = foldersAbove(source);
  // Only the nearest package.json applies, so those above a trusted one do not matter.
  const scope = dirname(findAbove(source, "package.json").path ?? "/");
  return folders.flatMap((folder, index) => {
    // Never refuse the source file, or the subfolder that contains it, because the code reaches those without going
    // through an untrusted package.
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

/** Returns the nearest node_modules above the importer that contains the package. */
export function placeOf(specifier: string, importer: string): string | undefined {
  const name = PACKAGE_NAME.exec(specifier)?.[0];
  if (name === undefined) return undefined;
  return foldersAbove(importer).map((folder) => join(folder, "node_modules")).find((path) =>
    existsSync(join(path, name))
  );
}

/** Returns why an installed package is untrusted, with the remedy; undefined if it is trusted or not installed. */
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
