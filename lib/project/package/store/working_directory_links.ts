import { lstatSync, mkdirSync, readlinkSync, renameSync, rmdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { orElse, SECOND } from "../../../base/mod.ts";
import { dataDirectory, HERE_SUFFIX, ownersOf } from "../../../host/home/mod.ts";
import { textIfReadable } from "../../../host/sys/mod.ts";
import type { Package } from "./open_package.ts";

/** After a rollback the working directory shows the files of the failed release for so long at most. */
const POLL_MS = 1 * SECOND;
/** What a link of ours says, from the working directory of a service. */
const INTO_PACKAGE = /^(?:\.\.\/)+packages\/[0-9a-f]{64}\//;
/** Holds the hash of the package that is shown, then the paths of the links. The folder may be too large to search. */
const RECORD_FILE = `.shown${HERE_SUFFIX}`;
const SEPARATOR = "\0";

/**
 * Makes the files that `[cell] files` names appear in the service's working directory, as links into the package. Their
 * folders are real, so what the service writes there outlasts the package. Releases share the working directory, so the
 * links belong to the newest release that runs. A file that the service has put there stays.
 */
export function linkFiles({ sha256, path, manifest }: Package, release: number, warn: (line: string) => void): void {
  const folder = dataDirectory(manifest.service);
  const shown = manifest.tree?.shown ?? {};
  const names = Object.keys(shown);
  const record = join(folder, RECORD_FILE);
  /** Returns the names that something else has. */
  const show = (): string[] => {
    for (const name of (textIfReadable(record)?.split(SEPARATOR) ?? []).slice(1)) {
      if (!Object.hasOwn(shown, name)) remove(folder, name);
    }
    const hidden = names.filter((name) => !point(folder, name, join(path, shown[name]!)));
    if (names.length === 0) rmSync(record, { force: true });
    else replace(record, (draft) => writeFileSync(draft, [sha256, ...names].join(SEPARATOR)));
    return hidden;
  };
  for (const name of show()) {
    warn(`${join(folder, name)} is there already, and hides the file of this name that was deployed`);
  }
  if (names.length === 0) return;
  setInterval(() => {
    if ((textIfReadable(record)?.split(SEPARATOR) ?? [])[0] === sha256) return;
    if (!ownersOf(manifest.service).some((owner) => (owner.release ?? 0) > release)) show();
  }, POLL_MS).unref();
}

/** Whether a path in a working directory is a link that `linkFiles` made. */
export function isLinkIntoPackage(path: string | Buffer): boolean {
  return INTO_PACKAGE.test(targetOf(path) ?? "");
}

/** False when something else has the name, or that of a folder on the way. */
function point(folder: string, name: string, file: string): boolean {
  if (!makeFolder(folder, dirname(name))) return false;
  const link = join(folder, name);
  const target = relative(dirname(link), file);
  if (targetOf(link) === target) return true;
  if (lstatSync(link, { throwIfNoEntry: false }) !== undefined && !isLinkIntoPackage(link)) return false;
  replace(link, (draft) => symlinkSync(target, draft));
  return true;
}

/** False when a file or a link of the service is in the way. */
function makeFolder(folder: string, name: string): boolean {
  if (name === ".") return true;
  if (!makeFolder(folder, dirname(name))) return false;
  const path = join(folder, name);
  if (isLinkIntoPackage(path)) rmSync(path, { force: true });
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) mkdirSync(path, { recursive: true });
  return lstatSync(path).isDirectory();
}

/** Removes a link of ours, and the folders that are empty without it. */
function remove(folder: string, name: string): void {
  if (!isLinkIntoPackage(join(folder, name))) return;
  rmSync(join(folder, name), { force: true });
  try {
    for (let above = dirname(name); above !== "."; above = dirname(above)) rmdirSync(join(folder, above));
  } catch {
    // The folder holds something else.
  }
}

function replace(path: string, make: (draft: string) => void): void {
  const draft = join(dirname(path), `.draft-${process.pid}`);
  rmSync(draft, { force: true });
  make(draft);
  renameSync(draft, path);
}

function targetOf(link: string | Buffer): string | undefined {
  return orElse(() => readlinkSync(link), undefined);
}
