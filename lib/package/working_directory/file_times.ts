/** Keeps the times of a service's files from going back, because a program would answer If-Modified-Since with 304. */
import { lstatSync, lutimesSync } from "node:fs";
import { orElse, SECOND, succeeds } from "../../base/mod.ts";
import { hasManyFiles, packageManifest, packagePath } from "../store/mod.ts";

/**
 * Makes the changed files of a package newer than those of the package that it replaces, in the whole seconds of HTTP.
 * A file that `replaced` lacks becomes newer than `replacedSinceMs`, the time at which that package took over.
 *
 * Other packages, also those of other stages, may have hard links to these files, and their programs see the new times.
 * The integrity check still holds, because `PackageDraft.take` hashes a file that is newer than its package.
 */
export function advanceFileTimes(sha256: string, replaced: string, replacedSinceMs: number): void {
  const manifest = packageManifest(sha256);
  const replacedFiles = orElse(() => packageManifest(replaced).files, undefined);
  const folder = packagePath(sha256);
  const replacedFolder = packagePath(replaced);
  // An equal file is older only if it is a separate copy. Looking for those in a large package would stall the agent.
  const skipsEqual = hasManyFiles(manifest);
  for (const [name, hash] of Object.entries(manifest.files)) {
    const isEqual = replacedFiles?.[name] === hash;
    if (isEqual && skipsEqual) continue;
    const path = `${folder}/${name}`;
    const servedSeconds = modifiedSeconds(`${replacedFolder}/${name}`) ?? Math.floor(replacedSinceMs / SECOND);
    if ((modifiedSeconds(path) ?? Infinity) >= servedSeconds + (isEqual ? 0 : 1)) continue;
    // The present time is also later than those that other nodes have served.
    const seconds = Math.max(Date.now() / SECOND, servedSeconds + 1);
    // A time that cannot be set must not stop a rollback.
    succeeds(() => lutimesSync(path, seconds, seconds));
  }
}

function modifiedSeconds(path: string): number | undefined {
  const found = orElse(() => lstatSync(path, { throwIfNoEntry: false }), undefined);
  return found && Math.floor(found.mtimeMs / SECOND);
}
