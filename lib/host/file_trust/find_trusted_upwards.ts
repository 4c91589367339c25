import { realpathSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { orElse } from "../../base/mod.ts";
import { describeRefusal, inspectPath, usersThatCount } from "./ownership.ts";
import { ambiguousAmounts, findTomlFile, unreadTomlFiles } from "../toml/mod.ts";

/** What a walk upwards from a source file found. */
export interface FoundAbove {
  /** The nearest one that counts, absolute. */
  readonly path: string | undefined;
  /** Nearer ones that do not count, each with the reason. */
  readonly passedOver: readonly string[];
}

/** The nearest of them decides: what lies above it is not looked at. */
const NEAREST_DECIDES = ["tsconfig.json", "package.json"];
/** All of them are looked at, until one has what is wanted. */
const EACH_ADDS = ["node_modules", join(".cell", "types")];
/** Read only in the folder of the source itself. */
const BESIDE_ONLY = "cell.toml";

/** The folder that a source file really lies in, or that the source is, and all above it. */
export function foldersAbove(source: string): string[] {
  const folders = [folderOf(realPath(source))];
  for (let folder = folders[0]!; folder !== dirname(folder);) folders.push(folder = dirname(folder));
  return folders;
}

/** Looks for the nearest file or folder of this name that counts for a source file, in its folder and above. */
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
  try {
    if (statSync(source).isDirectory()) return source;
  } catch {
    // It need not be there, or not yet.
  }
  return dirname(source);
}

/** The path without links; as it is where nothing is there. */
export function realPath(path: string): string {
  return orElse(() => realpathSync(path), undefined) ?? resolve(path);
}
