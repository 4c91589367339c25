import {
  closeSync,
  fstatSync,
  futimesSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { orElse, SECOND, tolerating } from "../../../base/mod.ts";
import { dataDirectory, HERE_SUFFIX, ownersOf } from "../../../host/home/mod.ts";
import { textIfReadable, tryLockExclusive } from "../../../host/sys/mod.ts";
import type { Package } from "./open_package.ts";

/**
 * How often an instance checks that the links in its working directory point into the right release's package. It
 * bounds how long a failed release's files stay visible after a rollback.
 */
const POLL_MS = 1 * SECOND;
/**
 * How long the working directory's links stay reserved for a new release while its first instance starts; see
 * `holdFiles`. The deadline is stored as the mtime of `RECORD_FILE`.
 */
const HAND_OVER_MS = 10 * SECOND;
/** Matches the target of a link that Cell made from a service's working directory into a package. */
const INTO_PACKAGE = /^(?:\.\.\/)+packages\/[0-9a-f]{64}\//;
/**
 * The file in a service's working directory that lists Cell's links there: first the hash of the package that they
 * point into, then their paths. The directory may be too large to search for them.
 */
const RECORD_FILE = `.shown${HERE_SUFFIX}`;
const SEPARATOR = "\0";

/**
 * Links the files of `[cell] files` from the package into the service's working directory. Their parent folders are
 * real, so files that the service writes there outlive the package. Releases share the working directory, so the links
 * point into the newest running release. A file that the service has created is never replaced.
 *
 * A foreign program's whole folder is linked in this way. Its `writable` paths are created if missing, and hold its own
 * data.
 */
export function linkFiles(opened: Package, release: number, warn: (line: string) => void): void {
  const { service } = opened.manifest;
  const folder = dataDirectory(service);
  for (const name of show(opened)) {
    warn(`${join(folder, name)} is there already, and hides the file of this name that was deployed`);
  }
  if (!showsFiles(opened.manifest)) return;
  setInterval(() => {
    if ((textIfReadable(join(folder, RECORD_FILE))?.split(SEPARATOR) ?? [])[0] === opened.sha256) return;
    if (!ownersOf(service).some((owner) => (owner.release ?? 0) > release)) showFilesUnlessHeld(opened);
  }, POLL_MS).unref();
}

/** Whether a package has files to link into the working directory. */
export function showsFiles({ tree }: Package["manifest"]): boolean {
  return Object.keys(tree?.shown ?? {}).length > 0;
}

/**
 * Links the files of a release that has no instance yet, and keeps running instances from changing the links until this
 * process exits. Calling the returned function extends that hold until the first instance has had time to start.
 */
export function holdFiles(opened: Package): (() => void) | undefined {
  if (!showsFiles(opened.manifest)) return undefined;
  let fd = -1;
  show(opened, (record) => tryLockExclusive(fd = openSync(record, "r+")));
  return () => futimesSync(fd, new Date(), new Date(Date.now() + HAND_OVER_MS));
}

/**
 * Links a package's files into the service's working directory, unless `holdFiles` has reserved the links for a release
 * that is starting.
 */
export function showFilesUnlessHeld(opened: Package): void {
  const fd = orElse(() => openSync(join(dataDirectory(opened.manifest.service), RECORD_FILE), "r"), undefined);
  try {
    const leftMs = fd === undefined ? 0 : fstatSync(fd).mtimeMs - Date.now();
    if (fd === undefined || (tryLockExclusive(fd) && (leftMs < 1 || leftMs > HAND_OVER_MS))) show(opened);
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

/**
 * Links a package's files into the working directory, and returns the names that other files already occupy. `onRecord`
 * gets the temporary path of the new `RECORD_FILE` before other processes can see that file.
 */
function show({ sha256, path, manifest }: Package, onRecord?: (draft: string) => void): string[] {
  const folder = dataDirectory(manifest.service);
  const { shown = {}, writable = {} } = manifest.tree ?? {};
  const names = Object.keys(shown);
  const record = join(folder, RECORD_FILE);
  for (const name of (textIfReadable(record)?.split(SEPARATOR) ?? []).slice(1)) {
    if (!Object.hasOwn(shown, name)) remove(folder, name);
  }
  const hidden = names.filter((name) => !point(folder, name, join(path, shown[name]!)));
  for (const [name, seed] of Object.entries(writable)) {
    if (seed) copyOnce(folder, name, join(path, seed));
    else makeFolder(folder, seed === null ? name : dirname(name));
  }
  if (names.length === 0) rmSync(record, { force: true });
  else replace(record, (draft) => (writeFileSync(draft, [sha256, ...names].join(SEPARATOR)), onRecord?.(draft)));
  return hidden;
}

/** Whether a path in a working directory is a link that `linkFiles` made. */
export function isLinkIntoPackage(path: string | Buffer): boolean {
  return INTO_PACKAGE.test(targetOf(path) ?? "");
}

/** Links `name` to `file`. Returns false if something else occupies the name or one of its parent folders. */
function point(folder: string, name: string, file: string): boolean {
  if (!makeFolder(folder, dirname(name))) return false;
  const link = join(folder, name);
  const target = relative(dirname(link), file);
  if (targetOf(link) === target) return true;
  if (lstatSync(link, { throwIfNoEntry: false }) !== undefined && !isLinkIntoPackage(link)) return false;
  replace(link, (draft) => symlinkSync(target, draft));
  return true;
}

/**
 * Copies a file unless the name exists. Instances may start together, so the copy is put in place by a hard link, which
 * never overwrites.
 */
function copyOnce(folder: string, name: string, file: string): void {
  const path = join(folder, name);
  if (!makeFolder(folder, dirname(name)) || lstatSync(path, { throwIfNoEntry: false }) !== undefined) return;
  const draft = draftBeside(path);
  writeFileSync(draft, readFileSync(file), { flush: true });
  tolerating(["EEXIST"], () => linkSync(draft, path));
  rmSync(draft);
}

/** Creates a folder and its parents. Returns false if a file or link of the service is in the way. */
function makeFolder(folder: string, name: string): boolean {
  if (name === ".") return true;
  if (!makeFolder(folder, dirname(name))) return false;
  const path = join(folder, name);
  if (isLinkIntoPackage(path)) rmSync(path, { force: true });
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) mkdirSync(path, { recursive: true });
  return lstatSync(path).isDirectory();
}

/** Removes a link that Cell made, and the parent folders that become empty. */
function remove(folder: string, name: string): void {
  if (!isLinkIntoPackage(join(folder, name))) return;
  rmSync(join(folder, name), { force: true });
  try {
    for (let above = dirname(name); above !== "."; above = dirname(above)) rmdirSync(join(folder, above));
  } catch {
    // Stop at the first parent folder that is not empty.
  }
}

function replace(path: string, make: (draft: string) => void): void {
  const draft = draftBeside(path);
  make(draft);
  renameSync(draft, path);
}

/** Returns a temporary name beside `path`. It is random, because workers in sandboxes share the same pid. */
function draftBeside(path: string): string {
  return join(dirname(path), `.draft-${Math.floor(Math.random() * Number.MAX_SAFE_INTEGER)}`);
}

function targetOf(link: string | Buffer): string | undefined {
  return orElse(() => readlinkSync(link), undefined);
}
