import { readdirSync, renameSync, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../base/mod.ts";
import { packagesDirectory } from "../../../host/home/mod.ts";
import { removal } from "./disk_steps.ts";
import { isTemporaryName, temporaryName } from "./temporary_name.ts";

/**
 * The minimum age of an unused package before it is pruned. A package is built some time before it is deployed, and a
 * draining instance may still load parts of its package.
 */
export const FORGOTTEN_AGE_MS_MIN = 60 * MINUTE;

/**
 * Removes the packages that are not in `keep`, and the remains of interrupted builds, if they are older than
 * `FORGOTTEN_AGE_MS_MIN`. Refreshes the timestamps of the packages in `keep`. Returns the removed hashes. A folder that
 * cannot be removed stays. The packages are renamed at once, and the promise resolves when their files are deleted.
 */
export async function prunePackages(keep: ReadonlySet<string>): Promise<string[]> {
  const packages = packagesDirectory();
  const removed: string[] = [];
  const trashed: string[] = [];
  for (const name of readdirSync(packages)) {
    const isPackage = /^[0-9a-f]{64}$/.test(name);
    if (!isPackage && !isTemporaryName(name)) continue;
    const [path, trash] = [join(packages, name), join(packages, temporaryName())];
    if (keep.has(name)) renew(path);
    else if (moveIfForgotten(path, trash)) {
      trashed.push(trash);
      if (isPackage) removed.push(name);
    }
  }
  // A folder that is not deleted keeps its temporary name, so the next call tries it again.
  for (const trash of trashed) await removal(trash).inBackground().catch(() => {});
  return removed.sort();
}

/** Refreshes a package's timestamp. If that fails, the package may be pruned as soon as it is no longer needed. */
function renew(path: string): void {
  const now = new Date();
  try {
    utimesSync(path, now, now);
  } catch {
    // The package was removed. Opening it will report that.
  }
}

function moveIfForgotten(path: string, trash: string): boolean {
  try {
    if (Date.now() - statSync(path).mtimeMs < FORGOTTEN_AGE_MS_MIN) return false;
    // Rename first, so that a concurrent reader finds the whole package or none of it.
    renameSync(path, trash);
    return true;
  } catch {
    return false;
  }
}
