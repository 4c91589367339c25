/** Explains the errors that a service gets from the files in its package and working directory. */
import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { KIB, orElse } from "../base/mod.ts";
import { dataDirectory } from "../host/home/mod.ts";
import { hasSqliteHeader, isLinkIntoPackage, type Package, serviceFiles } from "../package/mod.ts";
import { WRITE_TO_PACKAGE } from "./sandbox_error_advice.ts";

/** Matches the messages with which programs report a refused write. */
const READ_ONLY = /EROFS|read-only file system|readonly database/i;
/** Matches the messages that mean a refused write only if they name a packed file. */
const DENIED = /EACCES|permission denied|not writable/i;
const MISSING = /ENOENT|no such file/i;
const IN_PACKAGE = /\/packages\/[0-9a-f]{64}\//;
/** The maximum length of the output that is searched for paths at a time, since each word costs a system call. */
const SEARCHED_LENGTH_MAX = 1 * KIB;
/** The maximum number of packed files at each depth that are opened in search of a database. */
const SEARCHED_FILES_MAX = 300;

/** The folders of a service, as absolute paths. */
export interface ServiceFolders {
  readonly filesFolder: string;
  readonly workingFolder: string;
}

/** The folders in which `service` runs a package. */
export function serviceFolders(service: string, opened: Pick<Package, "path" | "manifest">): ServiceFolders {
  return { filesFolder: serviceFiles(opened).folder, workingFolder: dataDirectory(service) };
}

/** Returns a function that reads a service's output, and notes each kind of advice once. */
export function fileAdviser(folders: ServiceFolders, note: (line: string) => void): (text: string) => void {
  const untold = new Set([writeAdvice, otherReleaseAdvice]);
  return (text) => {
    for (const adviceOn of untold) {
      const advice = adviceOn(text, folders);
      if (advice !== undefined && untold.delete(adviceOn)) note(advice);
    }
  };
}

/** Returns the advice on a write to a packed path, if `text` reports one. */
export function writeAdvice(text: string, { filesFolder, workingFolder }: ServiceFolders): string | undefined {
  const isReadOnly = READ_ONLY.test(text);
  const paths = pathsIn(text, isReadOnly ? READ_ONLY : DENIED, workingFolder);
  const path = paths.find((path) => IN_PACKAGE.test(path) || isLinkIntoPackage(path));
  const isElsewhere = paths.some((path) => !path.startsWith(workingFolder));
  if (path === undefined && (!isReadOnly || isElsewhere)) return undefined;
  const folder = [filesFolder, workingFolder].find((folder) => path?.startsWith(`${folder}/`));
  const name = folder === undefined
    ? WRITE_TO_PACKAGE.exec(text)?.[1] ?? refusedDatabase(text, filesFolder) ?? "PATH"
    : path!.slice(folder.length + 1);
  const orFolder = dirname(name) === "." ? "" : `, or ["${dirname(name)}/"] for the whole folder`;
  return "warn: packed files and their folders are read-only. Write new files by a relative path, or name the path " +
    `as data in cell.toml: [cell] writable = ["${name}"]${orFolder}`;
}

/** Returns a packed database near the top of the package if `text` has SQLite's error, which names no file. */
function refusedDatabase(text: string, filesFolder: string): string | undefined {
  if (!text.includes("readonly database")) return undefined;
  const names = ["*", "*/*", "*/*/*"].values()
    .flatMap((pattern) => Iterator.from(new Bun.Glob(pattern).scanSync(filesFolder)).take(SEARCHED_FILES_MAX));
  return orElse(() => names.find((name) => hasSqliteHeader(resolve(filesFolder, name))), undefined);
}

function otherReleaseAdvice(text: string, { workingFolder }: ServiceFolders): string | undefined {
  const path = pathsIn(text, MISSING, workingFolder).find((path) => isLinkIntoPackage(path) && !existsSync(path));
  if (path === undefined) return undefined;
  return `warn: ${path.slice(workingFolder.length + 1)} belongs to another release. While two releases run, a folder ` +
    'lists the names of both. If the program opens all files of a folder, write swap = "after" below [cell] in cell.toml';
}

/**
 * Returns the words of the first line with `error` as absolute paths. It omits the place in the source, which shells put
 * first and PHP puts last.
 */
function pathsIn(text: string, error: RegExp, workingFolder: string): string[] {
  if (!error.test(text)) return [];
  const line = text.split("\n").find((line) => error.test(line))!.slice(0, SEARCHED_LENGTH_MAX);
  const output = line.replace(/^\S+: (?:line )?\d+: | in \S+(?: on line |:)\d+/g, "");
  return (output.match(/[^\s'"`‘’(),:]+/g) ?? []).map((word) => resolve(workingFolder, word));
}
