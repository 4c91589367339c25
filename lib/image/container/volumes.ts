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

/** Opens the folder of a volume. If it is missing or empty, it first gets the files that the image has at `target`. */
export async function openVolume(dataFolder: string, target: string, imageRoot: string): Promise<PinnedPath> {
  using undo = new DisposableStack();
  const volume = undo.use(pinPath(dataFolder, volumeFolder(target), "folder"));
  const seed = resolveInRoot(imageRoot, target);
  if (lstatSync(seed, { throwIfNoEntry: false })?.isDirectory()) {
    await fillIfEmpty(volume.path, target, seed, dataFolder);
  }
  undo.move();
  return volume;
}

async function fillIfEmpty(volume: string, target: string, seed: string, dataFolder: string): Promise<void> {
  // A task may start at the same time as the worker.
  using files = new DisposableStack();
  const lock = files.adopt(openSync(join(dataFolder, volumeFolder("/")), "r"), closeSync);
  await holdsWithin(Infinity, () => tryLockExclusive(lock));
  // A complete copy has a name of its own, so that the next start finishes an interrupted fill.
  const complete = join(dataFolder, `.volume-${Bun.hash(target).toString(16)}${HERE_SUFFIX}`);
  const present = new Set(readdirSync(volume));
  if (!existsSync(complete)) {
    if (present.size > 0) return;
    chmodSync(volume, lstatSync(seed).mode & 0o777 | 0o700);
    if (readdirSync(seed).length === 0) return;
    copyWhole(seed, join(dataFolder, DRAFT), complete);
  }
  // The folder itself is not replaced, because a running program may have it mounted.
  using source = pinPath(dataFolder, basename(complete), "folder");
  for (const name of readdirSync(source.path)) {
    if (!present.has(name)) renameSync(join(source.path, name), join(volume, name));
  }
  rmSync(complete, { recursive: true });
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
