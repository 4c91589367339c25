import { realpathSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { orElse } from "../../base/mod.ts";
import { describeRefusal, inspectPath, usersThatCount } from "./ownership.ts";
import { ambiguousAmounts, findTomlFile, unreadTomlFiles } from "../toml/mod.ts";

/** The result of a search in the folders above a source file. */
export interface FoundAbove {
  /** The absolute path of the nearest trusted match. */
  readonly path: string | undefined;
  /** The nearer matches that were skipped as untrusted, each with the reason. */
  readonly passedOver: readonly string[];
}

/** The config files for which the upward search from a source file stops at the nearest match. */
const NEAREST_DECIDES = ["tsconfig.json", "package.json"];
/** Folders that are searched at every level, until one contains the wanted module. */
const EACH_ADDS = ["node_modules", join(".cell", "types")];
/** The file that is read only from the source's own folder. */
const BESIDE_ONLY = "cell.toml";

/** Returns the folder of a source file (or the source folder itself) and all its ancestors, with symlinks resolved. */
export function foldersAbove(source: string): string[] {
  const folders = [folderOf(realPath(source))];
  for (let folder = folders[0]!; folder !== dirname(folder);) folders.push(folder = dirname(folder));
  return folders;
}

/** Finds the nearest trusted file or folder with this name, searching upwards from a source file's folder. */
export function findAbove(source: string, name: string): FoundAbove {
  const users = usersThatCount(source);
  const passedOver: string[] = [];
  for (const folder of foldersAbove(source)) {
    const path = join(folder, name);
    const found = inspectPath(path, users);
    if (found === undefined) continue;
    if (found.objection === undefined) return { path, passedOver };
    passedOver.push(describeRefusal(path, found.objection));
  }
  return { path: undefined, passedOver };
}

/**
 * The warnings that a command prints before it reads a source file or folder: each ignored file near it, with the reason,
 * and each ambiguous amount in its `cell.toml`.
 */
export function passedOver(source: string): string[] {
  const users = usersThatCount(source);
  const folders = foldersAbove(source);
  const beside = folderOf(resolve(source));
  const paths = [
    findTomlFile(beside, BESIDE_ONLY),
    ...EACH_ADDS.flatMap((name) => folders.map((folder) => join(folder, name))),
  ];
  const refusals = paths.flatMap((path) => {
    const objection = inspectPath(path, users)?.objection;
    return objection === undefined ? [] : [describeRefusal(path, objection)];
  });
  return [
    ...NEAREST_DECIDES.flatMap((name) => findAbove(source, name).passedOver),
    ...refusals,
    ...unreadTomlFiles(beside, BESIDE_ONLY),
    ...inspectPath(paths[0]!, users)?.objection === undefined ? ambiguousAmounts(paths[0]!) : [],
  ];
}

function folderOf(source: string): string {
  // The source may not exist yet; treat it as a file then.
  return orElse(() => statSync(source).isDirectory(), false) ? source : dirname(source);
}

/** Resolves symlinks in a path. A path that does not exist is only made absolute. */
export function realPath(path: string): string {
  return orElse(() => realpathSync(path), undefined) ?? resolve(path);
}
