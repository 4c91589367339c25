import {
  chmodSync,
  closeSync,
  cpSync,
  existsSync,
  lstatSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
} from "node:fs";
import { basename, join } from "node:path";
import { holdsWithin } from "../../base/mod.ts";
import { HERE_SUFFIX, volumeFolder } from "../../host/home/mod.ts";
import { syncFileSystem, tryLockExclusive } from "../../host/sys/mod.ts";
import { resolveInRoot } from "../store/mod.ts";
import { type PinnedPath, pinPath } from "./pinned_path.ts";

/** The copy of the image's files, until it is complete. It is not replicated. */
const DRAFT = `.volume${HERE_SUFFIX}`;

/**
 * Opens the folder of a volume. If it is missing or empty, it first gets the files that the image has at `target`. The
 * files of other `volumes` within it do not count, because a push may have brought only those. The images of the
 * sidecars fill it here too, because a mount point or a file of the program would make it count as used.
 */
export async function openVolume(
  dataFolder: string,
  target: string,
  imageRoot: string,
  volumes: readonly string[],
  sidecarRoots: readonly string[] = [],
): Promise<PinnedPath> {
  using undo = new DisposableStack();
  const volume = undo.use(pinPath(dataFolder, volumeFolder(target), "folder"));
  for (const root of [imageRoot, ...sidecarRoots]) {
    const seed = resolveInRoot(root, target);
    if (!lstatSync(seed, { throwIfNoEntry: false })?.isDirectory()) continue;
    await fillIfEmpty(volume.path, target, seed, dataFolder, pathsBelow(target, volumes));
  }
  undo.move();
  return volume;
}

/** Whether a volume has files of its own, outside of the other `volumes`. */
export function hasFiles(dataFolder: string, target: string, volumes: readonly string[]): boolean {
  const folder = join(dataFolder, volumeFolder(target));
  return lstatSync(folder, { throwIfNoEntry: false })?.isDirectory() === true &&
    !isEmptyExcept(folder, pathsBelow(target, volumes));
}

async function fillIfEmpty(
  volume: string,
  target: string,
  seed: string,
  dataFolder: string,
  inner: readonly string[],
): Promise<void> {
  // A task may start at the same time as the worker.
  using files = new DisposableStack();
  const lock = files.adopt(openSync(join(dataFolder, volumeFolder("/")), "r"), closeSync);
  await holdsWithin(Infinity, () => tryLockExclusive(lock));
  // A complete copy has a name of its own, so that the next start finishes an interrupted fill.
  const complete = join(dataFolder, `.volume-${Bun.hash(target).toString(16)}${HERE_SUFFIX}`);
  if (!existsSync(complete)) {
    if (!isEmptyExcept(volume, inner)) return;
    chmodSync(volume, lstatSync(seed).mode & 0o777 | 0o700);
    if (isEmptyExcept(seed, inner)) return;
    copyWhole(seed, join(dataFolder, DRAFT), complete);
  }
  // The folder itself is not replaced, because a running program may have it mounted.
  using source = pinPath(dataFolder, basename(complete), "folder");
  moveMissing(source.path, volume, inner);
  rmSync(complete, { recursive: true });
}

/** Returns the `paths` that lie below `folder`, relative to it. */
function pathsBelow(folder: string, paths: readonly string[]): string[] {
  return paths.filter((path) => path.startsWith(`${folder}/`)).map((path) => path.slice(folder.length + 1));
}

/** Whether a folder has nothing but the `inner` volumes, and the folders that lead to them. */
function isEmptyExcept(folder: string, inner: readonly string[]): boolean {
  return readdirSync(folder, { withFileTypes: true }).every((entry) => {
    if (!entry.isDirectory()) return false;
    const below = pathsBelow(entry.name, inner);
    return inner.includes(entry.name) || (below.length > 0 && isEmptyExcept(join(folder, entry.name), below));
  });
}

/** Moves the entries that `target` lacks, also within the folders that lead to the `inner` volumes. */
function moveMissing(source: string, target: string, inner: readonly string[]): void {
  const present = new Set(readdirSync(target));
  for (const entry of readdirSync(source, { withFileTypes: true })) {
    const { name } = entry;
    const below = pathsBelow(entry.name, inner);
    if (!present.has(name)) renameSync(join(source, name), join(target, name));
    else if (entry.isDirectory() && below.length > 0 && !inner.includes(name)) {
      using from = pinPath(source, name, "folder");
      using to = pinPath(target, name, "folder");
      moveMissing(from.path, to.path, below);
    }
  }
}

function copyWhole(source: string, draft: string, target: string): void {
  using undo = new DisposableStack();
  const removeDraft = (): void => rmSync(draft, { recursive: true, force: true });
  removeDraft();
  undo.defer(removeDraft);
  cpSync(source, draft, { recursive: true, verbatimSymlinks: true, preserveTimestamps: true });
  syncFileSystem(draft);
  renameSync(draft, target);
}
