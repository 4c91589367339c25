/** Keeps a program's data visible at the same paths from one release to the next. */
import { type Dirent, lstatSync, readdirSync, symlinkSync } from "node:fs";
import { join, relative } from "node:path";
import { CellError, orElse, succeeds } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { foldersOf, isBehindLink, type PackageManifest } from "../format/mod.ts";
import type { DiskSteps } from "./disk_steps.ts";

/**
 * Matches the names in a program's data folder that are not linked into its package. Modules and caches belong to one
 * release, and SQLite finds its journals beside the real database.
 */
const UNLINKED_NAME = /^(?:node_modules|__pycache__|\.draft-\d+)$|-(?:wal|shm|journal)$/;
/** The maximum number of links to a program's data files that are created in one folder of its package. */
const LINKS_MAX = 1000;
/** The maximum folder depth of the search for data files. */
const DEPTH_MAX = 8;

/**
 * Links each file and folder of the program's data into the package in `folder`, where the name is free. So a database
 * stays at its path even if the deployed folder no longer has it. A sandboxed worker cannot create links, and uses
 * those that the agent made.
 */
export function* linksToData(folder: string, { service, tree }: PackageManifest): DiskSteps<void> {
  if (tree?.writable === undefined || tree.entry !== undefined) return;
  const { shown, writable } = tree;
  const names = Object.keys({ ...shown, ...writable });
  // A static site has no such names, and must not serve the data of an earlier release.
  if (names.length === 0) return;
  for (const parent of foldersOf(names)) {
    if (parent.startsWith("node_modules") || isBehindLink(parent, writable)) continue;
    const packed = join(folder, tree.folder!, parent);
    const data = join(folder, "../../data", service, parent);
    if (isBehindLink(join(tree.folder!, parent), tree.links)) continue;
    for (const { name } of entriesOf(data).filter((entry) => isData(entry, 0)).slice(0, LINKS_MAX)) {
      succeeds(() => symlinkSync(relative(packed, join(data, name)), join(packed, name)));
    }
    yield;
  }
}

/**
 * Throws FAILED_PRECONDITION if the release `after` has read-only files where `before` has a writable file or folder.
 * If the only node's `dataFolder` is given, folders without data are ignored.
 */
export function assertStaysWritable(before: PackageManifest, after: PackageManifest, dataFolder?: string): void {
  const { shown = {}, writable = {} } = after.tree ?? {};
  const packedFile = Object.keys(before.tree?.writable ?? {}).find((name) =>
    Object.hasOwn(shown, name) && !isBehindLink(name, writable) &&
    (dataFolder === undefined || lstatSync(join(dataFolder, name), { throwIfNoEntry: false })?.isFile())
  );
  if (packedFile !== undefined) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `deploying ${after.service}: the running release can write ${packedFile}, and this one would find the packed file in its ` +
        "place. Name the file in [cell] writable or .gitignore, or remove it from the folder. " +
        "--force deploys it as it is. See cell help guide packing",
    );
  }
  const lost = Object.entries(before.tree?.writable ?? {}).find(([name, seed]) =>
    seed === null && !isBehindLink(name, writable) && Object.keys(shown).some((file) => file.startsWith(`${name}/`)) &&
    (dataFolder === undefined || entriesOf(join(dataFolder, name)).some((entry) => isData(entry, 0)))
  )?.[0];
  if (lost === undefined) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `deploying ${after.service}: the running release can write into ${lost}/, and this one has packed files there, which ` +
      `make it read-only. Name the folder in [cell] writable or .gitignore, or add ${lost}/.gitkeep and keep code and static files out of it. ` +
      "--force deploys it as it is. See cell help guide packing",
  );
}

/**
 * Whether an entry is a file that the program wrote, or a folder that contains one. Files from the package are links.
 */
function isData(entry: Dirent, depth: number): boolean {
  const { name, parentPath } = entry;
  if (UNLINKED_NAME.test(name) || name.endsWith(HERE_SUFFIX)) return false;
  if (!entry.isDirectory()) return entry.isFile();
  return depth === DEPTH_MAX || entriesOf(join(parentPath, name)).some((inner) => isData(inner, depth + 1));
}

function entriesOf(folder: string): Dirent[] {
  return orElse(() => readdirSync(folder, { withFileTypes: true }), []);
}
