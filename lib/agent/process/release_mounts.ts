/** The mounts that give a process the files of its own release. */
import { aliasFolderOf, storedPlansOf } from "../../host/sandbox/mod.ts";
import { createViewIn } from "../../package/mod.ts";

/** The warning for a release whose processes cannot mount their own view. */
export const SHARED_FILES_WARNING: string =
  "releases overlap: during a deploy, old instances find the new release's files in the working directory. " +
  'Keeping them apart needs bubblewrap, or an agent that may mount. swap = "after" below [cell] avoids the overlap';

/** Gives a view to each running sandbox of Cell 0.2.0 that has its own `packages/`, before the links lead into views. */
export function addViewsToLegacySandboxes(service: string): void {
  for (const { ownFolder, shelvedPackage } of storedPlansOf(service)) {
    if (shelvedPackage !== undefined) createViewIn(aliasFolderOf(ownFolder), service, shelvedPackage);
  }
}
