import { readdirSync, renameSync, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../base/mod.ts";
import { packagesDirectory } from "../../../host/home/mod.ts";
import { removal } from "./disk_steps.ts";
import { isTemporaryName, temporaryName } from "./temporary_name.ts";

/**
 * A package is built before it is deployed, and a build takes a while; and whoever runs one that is needed no more takes a
 * while to end, and may load parts of it until then. What is younger than this may still be wanted.
 */
export const FORGOTTEN_AGE_MS_MIN = 60 * MINUTE;

/**
 * Removes packages that are not in `keep` and what interrupted builds left behind, as far as they are older than
 * `FORGOTTEN_AGE_MS_MIN`; those in `keep` count as young from now on. Returns the hashes of the packages that it removed.
 * A folder that cannot be removed stays. The packages are renamed at once, and the promise resolves when their files are deleted.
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

/** A package that cannot be marked is kept as long as it is needed, and may go at once after that. */
function renew(path: string): void {
  const now = new Date();
  try {
    utimesSync(path, now, now);
  } catch {
    // Somebody has taken it away: whoever opens it is told.
  }
}

function moveIfForgotten(path: string, trash: string): boolean {
  try {
    if (Date.now() - statSync(path).mtimeMs < FORGOTTEN_AGE_MS_MIN) return false;
    // Whoever opens it meanwhile finds it whole or not at all.
    renameSync(path, trash);
    return true;
  } catch {
    return false;
  }
}
