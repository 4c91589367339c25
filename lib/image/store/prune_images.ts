import { existsSync, lstatSync, readdirSync, renameSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { CellError, HOUR, MINUTE, tolerating } from "../../base/mod.ts";
import { basesOfRoots } from "./bases.ts";
import { unlessLocked } from "./locks.ts";
import { createStore, storeFolder } from "./paths.ts";
import { surveyStored } from "./stored_images.ts";

/** The minimum age of a file before it is pruned, with enough room and without. */
const AGE_MS_MIN = 1 * HOUR;
const URGENT_AGE_MS_MIN = 5 * MINUTE;

/** The options of `pruneImages`. */
export interface PruneOptions {
  /** Whether the disk is short of room, so that only the very newest files are spared. @default false */
  readonly isUrgent?: boolean;
  /** The kept images that keep their roots too. @default all */
  readonly unpacked?: ReadonlySet<string>;
  /** Whether to remove only roots, which can be unpacked again. @default false */
  readonly keepsAllBlobs?: boolean;
}

/**
 * Removes the roots and blobs that no image in `keep` and no running process needs, unless they are new.
 * It removes nothing during a pull. Returns the digests of the manifests whose roots it removed.
 */
export async function pruneImages(
  keep: ReadonlySet<string>,
  { isUrgent = false, unpacked = keep, keepsAllBlobs = false }: PruneOptions = {},
): Promise<string[]> {
  if (!existsSync(storeFolder())) return [];
  createStore();
  const beforeMs = Date.now() - (isUrgent ? URGENT_AGE_MS_MIN : AGE_MS_MIN);
  const removed = unlessLocked(storeFolder(), () => moveUnusedToTrash(keep, unpacked, beforeMs, keepsAllBlobs)) ?? [];
  const trash = storeFolder("trash");
  for (const name of readdirSync(trash)) await rm(join(trash, name), { recursive: true, force: true });
  return removed;
}

function moveUnusedToTrash(
  keep: ReadonlySet<string>,
  unpacked: ReadonlySet<string>,
  beforeMs: number,
  keepsAllBlobs: boolean,
): string[] {
  const needed = new Set([...keep].flatMap(blobsOf));
  const neededRoots = new Set([...unpacked].flatMap(blobsOf));
  const isOld = (path: string): boolean => (lstatSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) < beforeMs;
  const discard = (path: string): true => {
    renameSync(path, join(storeFolder("trash"), crypto.randomUUID()));
    return true;
  };
  const removed: string[] = [];
  for (const name of readdirSync(storeFolder("roots"))) {
    const digest = `sha256:${name}`;
    const root = join(storeFolder("roots"), name);
    const isUnused = !neededRoots.has(digest) && isOld(root) && isOld(join(storeFolder("blobs"), name));
    if (isUnused && unlessLocked(root, () => discard(root))) removed.push(digest);
    else for (const blob of blobsOf(digest)) needed.add(blob);
  }
  const bases = basesOfRoots();
  for (const name of readdirSync(storeFolder("bases"))) {
    if (!bases.has(`sha256:${name}`)) discard(join(storeFolder("bases"), name));
  }
  for (const folder of keepsAllBlobs ? [] : [storeFolder("blobs"), storeFolder("partial")]) {
    const unneeded = readdirSync(folder).filter((name) => !needed.has(`sha256:${name}`));
    unneeded.map((name) => join(folder, name)).filter(isOld).forEach(discard);
  }
  return removed.sort();
}

/** The digests that an image needs. A malformed image cannot run, and so needs only its own. */
function blobsOf(digest: string): string[] {
  const image = tolerating(CellError, () => surveyStored(digest));
  if (image === undefined) return [digest];
  return [...image.documents, ...image.missing, ...image.platforms.flatMap(({ layers }) => layers)].map((blob) =>
    blob.digest
  );
}
