import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { version } from "../../../package.json";
import { errorCode } from "../../base/mod.ts";
import { projectRootOf, realPath } from "../../host/file_trust/mod.ts";
import { digestOf, digestOfFile, notePath } from "./text_digest.ts";
import { isPlainlyUntagged } from "./tag_prescan.ts";

/**
 * The state of the disk when a file's macro expansions were last found to be up to date. It is cached so that the next
 * check needs no compiler.
 */
export interface FitStamp {
  /** The digest of each file that was involved; null for one that was not there. */
  digests: [path: string, digest: string | null][];
  /** The paths at which the compiler found nothing. A new file there may change the meaning of an import. */
  absent: string[];
  /** The project of each file with tags. A new package.json nearer to the file would change its project. */
  projects: [file: string, project: string][];
}

/**
 * Whether the files have no `@expand` tags, or the cache shows that their expansions are up to date. Loads no compiler
 * and calls no macro.
 */
export function pinsFit(files: readonly string[]): boolean {
  return files.every((file) => {
    try {
      return isPlainlyUntagged(file) || isCurrent(readStamp(file));
    } catch (error) {
      // The full comparison will report the unreadable file.
      if (errorCode(error) === undefined) throw error;
      return false;
    }
  });
}

function isCurrent(stamp: FitStamp | undefined): boolean {
  return stamp !== undefined && stamp.digests.every(([path, digest]) => digestOfFile(path) === digest) &&
    stamp.projects.every(([file, project]) => projectRootOf(file) === project) &&
    !stamp.absent.some((path) => existsSync(path));
}

/**
 * Records in the cache that a file's macro expansions are up to date. Write errors are ignored, since a missing entry
 * only costs time.
 */
export function storeStamp(file: string, stamp: FitStamp): void {
  const path = stampPath(file);
  const body = JSON.stringify(stamp);
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(`${path}.${process.pid}`, `${header(body)}\n${body}`, { mode: 0o600 });
    renameSync(`${path}.${process.pid}`, path);
  } catch (error) {
    if (errorCode(error) === undefined) throw error;
  }
}

/**
 * Reads the cached `FitStamp` of a source file. Returns undefined if it is missing, damaged, or from another version of
 * Cell.
 */
function readStamp(file: string): FitStamp | undefined {
  const path = stampPath(file);
  if (!existsSync(path)) return undefined;
  const [first, body = ""] = readFileSync(path, "utf8").split("\n");
  return first === header(body) ? JSON.parse(body) : undefined;
}

function header(body: string): string {
  return `cell ${version} ${digestOf(body)}`;
}

function stampPath(file: string): string {
  return notePath("stamp", realPath(file));
}
