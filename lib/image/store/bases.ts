/**
 * A base is the folder that some first layers of an image make. The roots that start with those layers begin as hard
 * links to its files, so a release that changes one line costs neither the time nor the room of the whole image.
 */
import { chmodSync, copyFileSync, existsSync, linkSync, lstatSync, mkdirSync, readdirSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { CellError, sum, tolerating } from "../../base/mod.ts";
import { digestOf, type Layer } from "../format/mod.ts";
import { createFolder } from "./create_folder.ts";
import { pathIn, storeFolder } from "./paths.ts";
import { surveyStored } from "./stored_images.ts";

/** Until another image shows which layers stay, the base is the fewest that have this share of the bytes. */
const GUESSED_SHARE = 0.9;
/** The files in these folders are copied. cron and logrotate, for example, refuse a file with a second link. */
const COPIED = /^\/(?:etc|var)\//;

/** Fills an empty root from the longest base of `layers`. Returns the number of layers that the root then has. */
export function startFromBase(layers: readonly Layer[], root: string): number {
  const bases = basesOf(layers).map((name) => pathIn("bases", name));
  const index = bases.findLastIndex((path) => existsSync(path));
  if (index !== -1) linkFolder(bases[index]!, root);
  return index + 1;
}

/** The number of layers after which a root is worth saving as a base; 0 if it is not. */
export function baseLength(layers: readonly Layer[]): number {
  const shared = basesOfRoots();
  const sharedLength = basesOf(layers).findLastIndex((name) => shared.has(name)) + 1;
  if (sharedLength > 0) return sharedLength;
  const bytesOf = (count: number): number => sum(layers.slice(0, count).map(({ size }) => size));
  return Math.max(0, layers.findIndex((_, count) => bytesOf(count) >= GUESSED_SHARE * bytesOf(layers.length)));
}

/** Saves a root that has exactly `layers` so far. */
export function saveBase(layers: readonly Layer[], root: string, signal?: AbortSignal): Promise<void> {
  return createFolder("bases", basesOf(layers).at(-1)!, async (folder) => linkFolder(root, folder), signal);
}

/** The names of all bases with which the stored roots start. */
export function basesOfRoots(): Set<string> {
  return new Set(
    readdirSync(storeFolder("roots")).flatMap((name) =>
      basesOf(tolerating(CellError, () => surveyStored(`sha256:${name}`))?.platforms[0]?.layers ?? [])
    ),
  );
}

/** The name for the first layer, for the first two, and so on. */
function basesOf(layers: readonly Layer[]): string[] {
  let name = "";
  return layers.map(({ digest }) => name = digestOf(Buffer.from(`${name} ${digest}`)));
}

function linkFolder(from: string, to: string, folder = "/"): void {
  for (const entry of readdirSync(join(from, folder), { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) {
      mkdirSync(to + path);
      chmodSync(to + path, lstatSync(from + path).mode);
      linkFolder(from, to, path);
    } else if (entry.isFile() && COPIED.test(path)) {
      const { mtime } = lstatSync(from + path);
      copyFileSync(from + path, to + path);
      utimesSync(to + path, mtime, mtime);
    } else linkSync(from + path, to + path);
  }
}
