/** The mounts that give a process the files of its own release. */
import { dirname, join } from "node:path";
import { dataDirectory } from "../../host/home/mod.ts";
import { aliasFolderOf, storedPlansOf } from "../../host/sandbox/mod.ts";
import { type FolderMount, namesIfReadable } from "../../host/sys/mod.ts";
import { createViewIn, foldersOf, LinkedFolder, packageManifest, packagePath } from "../../project/package/mod.ts";

/** The maximum number of folders that `exactFolders` mounts. Each mount delays the start. */
const FOLDERS_MAX = 100;

/** The warning for a release whose processes cannot mount their own view. */
export const SHARED_FILES_WARNING: string =
  "releases overlap: during a deploy, old instances find the new release's files in the working directory. " +
  'Keeping them apart needs bubblewrap, or an agent that may mount. swap = "after" below [cell] avoids the overlap';

/**
 * Returns the mounts that keep other releases' names out of a task's listings, such as a renamed migration. They cover
 * the folders that have such a name and no data. A mounted folder is read-only, so an instance gets none.
 */
export function exactFolders(service: string, sha256: string): FolderMount[] {
  const { shown, links, writable = {} } = packageManifest(sha256).tree!;
  const data = new LinkedFolder(dataDirectory(service));
  const folders = foldersOf(Object.keys(shown));
  const [withWritable, withLinks] = [foldersOf(Object.keys(writable)), foldersOf(Object.keys(links))];
  const isOwn = (name: string): boolean =>
    Object.hasOwn(shown, name) || folders.has(name) || name.endsWith("/__pycache__");
  const open = new Set(["."]);
  const mounts: FolderMount[] = [];
  for (const folder of folders) {
    if (!open.has(dirname(folder)) || Object.hasOwn(writable, folder) || !data.entry(folder)?.isDirectory()) continue;
    open.add(folder);
    const target = join(data.path, folder);
    if (withWritable.has(folder) || namesIfReadable(target).every((name) => isOwn(join(folder, name)))) continue;
    const [name, packed] = Object.entries(shown).find(([name]) => name.startsWith(`${folder}/`))!;
    const rest = name.slice(folder.length);
    const source = packed.slice(0, -rest.length);
    if (!packed.endsWith(rest) || withLinks.has(source) || !data.hasOnlyLinks(folder)) continue;
    open.delete(folder);
    if (mounts.push({ source: join(packagePath(sha256), source), target }) === FOLDERS_MAX) break;
  }
  return mounts;
}

/** Gives a view to each running sandbox of Cell 0.2.0 that has its own `packages/`, before the links lead into views. */
export function addViewsToLegacySandboxes(service: string): void {
  for (const { ownFolder, shelvedPackage } of storedPlansOf(service)) {
    if (shelvedPackage !== undefined) createViewIn(aliasFolderOf(ownFolder), service, shelvedPackage);
  }
}
