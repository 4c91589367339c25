/**
 * A view is a folder of symlinks that has a package's files under their names in the working directory.
 *
 *     data/web/page.html          -> ../../packages/.shown/web/files/page.html     the same for all releases
 *     packages/.shown/web/files   -> ../@HASH/files                                the shared view
 *     packages/.shown/@HASH/files -> package/app                                   the view of one package
 *
 * A process that has `@HASH` mounted over `web` reaches its own files. All others follow the shared view. Only the agent
 * changes views.
 */
import { existsSync, lstatSync, mkdirSync, readlinkSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { orElse } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { type FolderMount, namesIfReadable } from "../../host/sys/mod.ts";
import type { PackageManifest } from "../format/mod.ts";
import { packageManifest } from "../store/mod.ts";
import { advanceFileTimes } from "./file_times.ts";

const VIEWS_FOLDER = ".shown";
const FILES = "files";
const PACKAGE = "package";
const DRAFT = ".draft";

/** The files below one path of a view: the rest of each name with a leading slash, and its path in the package. */
type ViewEntries = readonly (readonly [rest: string, packed: string])[];

/** Whether a package has files to link into the working directory. */
export function showsFiles({ tree }: PackageManifest): boolean {
  return Object.keys(tree?.shown ?? {}).length > 0;
}

/** The folder that the links of a service's working directory lead into. */
export function viewedFiles(service: string): string {
  return inViews(service, FILES);
}

/** The hash of the package that this process reaches through a service's links; undefined if the service has no view. */
export function viewedPackage(service: string): string | undefined {
  const link = inViews(service, hasOwnView(service) ? PACKAGE : FILES);
  return /[0-9a-f]{64}/.exec(orElse(() => readlinkSync(link), ""))?.[0];
}

/** Whether this process has the view of its own release mounted. */
export function hasOwnView(service: string): boolean {
  return existsSync(inViews(service, PACKAGE));
}

/** The wall time at which the shared view of a service last changed; 0 if it has none. */
export function viewSharedAtMs(service: string): number {
  return orElse(() => lstatSync(viewedFiles(service)).mtimeMs, 0);
}

/** Creates a package's view if it is missing, and returns the mount that gives it to a process of `service`. */
export function prepareView(service: string, sha256: string): FolderMount {
  const source = inViews(`@${sha256}`);
  const target = inViews(service);
  mkdirSync(target, { recursive: true, mode: 0o700 });
  createView(source, sha256);
  return { source, target };
}

/** Switches all links of a service to a package in one step. Also removes the views of packages that are gone. */
export function shareView(service: string, sha256: string): void {
  const { source, target } = prepareView(service, sha256);
  const replaced = viewedPackage(service);
  if (replaced !== undefined) advanceFileTimes(sha256, replaced, viewSharedAtMs(service));
  const draft = join(target, DRAFT);
  rmSync(draft, { force: true });
  symlinkSync(relative(target, join(source, FILES)), draft);
  renameSync(draft, viewedFiles(service));
  for (const name of namesIfReadable(inViews())) {
    if (name.startsWith("@") && !existsSync(inViews(name, PACKAGE))) rmSync(inViews(name), { recursive: true });
  }
}

/** Removes the shared view of a service that is gone for good. */
export function removeView(service: string): void {
  rmSync(inViews(service), { recursive: true, force: true });
}

function createView(path: string, sha256: string): void {
  if (existsSync(path)) return;
  const draft = join(dirname(path), DRAFT);
  rmSync(draft, { recursive: true, force: true });
  mkdirSync(draft, { recursive: true, mode: 0o700 });
  symlinkSync(join("../..", sha256), join(draft, PACKAGE));
  const shown = Object.entries(packageManifest(sha256).tree!.shown);
  linkEntries(join(draft, FILES), shown.map(([name, packed]) => [`/${name}`, packed]), PACKAGE);
  renameSync(draft, path);
}

/** Makes `path` a single link if its entries lie together in the package, and otherwise a folder with further links. */
function linkEntries(path: string, entries: ViewEntries, toPackage: string): void {
  const [rest, packed] = entries.find(([rest]) => rest === "") ?? entries[0]!;
  const base = packed.slice(0, packed.length - rest.length);
  if (rest === "" || entries.every(([rest, packed]) => packed === base + rest)) {
    return symlinkSync(join(toPackage, base), path);
  }
  mkdirSync(path);
  for (const [name, inner] of Map.groupBy(entries, ([rest]) => rest.split("/")[1]!)) {
    const below: ViewEntries = inner.map(([rest, packed]) => [rest.slice(name.length + 1), packed]);
    linkEntries(join(path, name), below, join("..", toPackage));
  }
}

function inViews(...names: string[]): string {
  return join(home(), "packages", VIEWS_FOLDER, ...names);
}
