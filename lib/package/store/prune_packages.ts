import { openSync, readdirSync, renameSync, statfsSync, type StatsFs, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { MINUTE, orElse, succeeds } from "../../base/mod.ts";
import { packagesDirectory } from "../../host/home/mod.ts";
import { ownedFile, tryLockExclusive, tryLockShared } from "../../host/sys/mod.ts";
import { MANIFEST_FILE, SMALL_PACKAGE } from "../format/mod.ts";
import { removal } from "./disk_steps.ts";
import { isTemporaryName, temporaryName } from "./package_draft.ts";

/**
 * The minimum age of an unused package before it is pruned. A package is built some time before it is deployed, and a
 * draining instance may still load parts of its package.
 */
export const FORGOTTEN_AGE_MS_MIN = 60 * MINUTE;
/** A disk is short of room unless this many small packages fit. A deploy builds two at once. */
const FITTING_PACKAGES_MIN = 3;

/** The timestamp that `prunePackages` last gave each kept package. A later one shows that a deploy is about to use it. */
const keptAtMs = new Map<string, number>();

/** The size of a large package that is about to be stored. */
export interface IncomingSize {
  readonly bytes: number;
  readonly files: number;
}

/** Whether the next packages may not fit on the disk. */
export function isShortOfRoom(incoming: IncomingSize = { bytes: 0, files: 0 }): boolean {
  return lacksRoom(statfsSync(packagesDirectory()), incoming);
}

/** `isShortOfRoom` for the figures of a file system. One that does not count its files reports 0 `files`. */
export function lacksRoom(
  { bavail, bsize, files, ffree }: Pick<StatsFs, "bavail" | "bsize" | "files" | "ffree">,
  incoming: IncomingSize,
): boolean {
  return bavail * bsize < FITTING_PACKAGES_MIN * SMALL_PACKAGE.bytesMax + incoming.bytes ||
    (files > 0 && ffree < FITTING_PACKAGES_MIN * SMALL_PACKAGE.filesMax + incoming.files);
}

/** Keeps the package in `path` from being pruned until this process ends. */
export function usePackage(path: string): void {
  tryLockShared(openSync(join(path, MANIFEST_FILE), "r"));
}

/** Whether a later `prunePackages` would have something to remove. */
export function hasPackagesBesides(keep: ReadonlySet<string>): boolean {
  return prunableNames().some((name) => !keep.has(name));
}

/**
 * Removes the packages that are not in `keep`, and the remains of interrupted builds, if they are older than
 * `FORGOTTEN_AGE_MS_MIN`. Refreshes the timestamps of the packages in `keep`. Returns the removed hashes. A folder that
 * cannot be removed stays. The packages are renamed at once, and the promise resolves when their files are deleted.
 *
 * With `isUrgent`, a younger one is removed too, unless it was built or received since this process last kept it.
 */
export async function prunePackages(keep: ReadonlySet<string>, { isUrgent = false } = {}): Promise<string[]> {
  const packages = packagesDirectory();
  const removed: string[] = [];
  const trashed: string[] = [];
  for (const name of prunableNames()) {
    const path = join(packages, name);
    const trash = join(packages, temporaryName());
    const unwantedUntilMs = isUrgent ? keptAtMs.get(path) ?? performance.timeOrigin : 0;
    if (keep.has(name)) keptAtMs.set(path, renew(path));
    else if (moveIfForgotten(path, trash, Math.max(unwantedUntilMs, Date.now() - FORGOTTEN_AGE_MS_MIN))) {
      keptAtMs.delete(path);
      trashed.push(trash);
      if (!isTemporaryName(name)) removed.push(name);
    }
  }
  // A folder that is not deleted keeps its temporary name, so the next call tries it again.
  for (const trash of trashed) await removal(trash).inBackground().catch(() => {});
  return removed.sort();
}

/** Refreshes a package's timestamp, and returns it. If that fails, the package may be pruned as soon as it is no longer needed. */
function renew(path: string): number {
  const now = new Date();
  // If the package was removed, opening it will report that.
  succeeds(() => utimesSync(path, now, now));
  return now.getTime();
}

function prunableNames(): string[] {
  return readdirSync(packagesDirectory()).filter((name) => /^[0-9a-f]{64}$/.test(name) || isTemporaryName(name));
}

/** Whether a running process has called `usePackage`. Throws if the folder has no manifest. */
function isInUse(path: string): boolean {
  const fd = openSync(join(path, MANIFEST_FILE), "r");
  using _ = ownedFile(fd);
  return !tryLockExclusive(fd);
}

function moveIfForgotten(path: string, trash: string, renewedAtMsMax: number): boolean {
  try {
    if (Math.round(statSync(path).mtimeMs) > renewedAtMsMax || orElse(() => isInUse(path), false)) return false;
    // Rename first, so that a concurrent reader finds the whole package or none of it.
    renameSync(path, trash);
    return true;
  } catch {
    return false;
  }
}
