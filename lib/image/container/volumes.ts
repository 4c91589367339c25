import { chmodSync, closeSync, cpSync, lstatSync, openSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { holdsWithin } from "../../base/mod.ts";
import { HERE_SUFFIX, volumeFolder } from "../../host/home/mod.ts";
import { syncFileSystem, tryLockExclusive } from "../../host/sys/mod.ts";
import { resolveInRoot } from "../store/mod.ts";
import { type PinnedPath, pinPath } from "./pinned_path.ts";

/** The copy of the image's files, until it is complete. It is not replicated. */
const DRAFT = `.volume${HERE_SUFFIX}`;

/** Opens the folder of a volume. If it is missing or empty, it first gets the files that the image has at `target`. */
export async function openVolume(dataFolder: string, target: string, imageRoot: string): Promise<PinnedPath> {
  using undo = new DisposableStack();
  const volume = undo.use(pinPath(dataFolder, volumeFolder(target), "folder"));
  const seed = resolveInRoot(imageRoot, target);
  if (lstatSync(seed, { throwIfNoEntry: false })?.isDirectory()) await fillIfEmpty(volume.path, seed, dataFolder);
  undo.move();
  return volume;
}

async function fillIfEmpty(volume: string, seed: string, dataFolder: string): Promise<void> {
  // A task may start at the same time as the worker.
  using files = new DisposableStack();
  const lock = files.adopt(openSync(join(dataFolder, volumeFolder("/")), "r"), closeSync);
  await holdsWithin(Infinity, () => tryLockExclusive(lock));
  if (readdirSync(volume).length > 0) return;
  chmodSync(volume, lstatSync(seed).mode & 0o777 | 0o700);
  const names = readdirSync(seed);
  if (names.length === 0) return;
  const draft = join(dataFolder, DRAFT);
  const removeDraft = (): void => rmSync(draft, { recursive: true, force: true });
  removeDraft();
  files.defer(removeDraft);
  cpSync(seed, draft, { recursive: true, verbatimSymlinks: true, preserveTimestamps: true });
  syncFileSystem(draft);
  // The folder itself is not replaced, because a running program may have it mounted.
  for (const name of names) renameSync(join(draft, name), join(volume, name));
}
