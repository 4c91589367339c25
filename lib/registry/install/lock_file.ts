import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { CellError, decodeText, formatPublicKey, MIB, publicKeyIn, tolerating } from "../../base/mod.ts";
import { isServiceName } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import type { LockedRelease } from "../core/mod.ts";

/** The name of the file beside `cell.toml` that pins the releases of its dependencies. */
export const LOCK_FILE = "cell.lock";

const LOCK_BYTES_MAX = 1 * MIB;
const FILE_MODE = 0o644;
const LINE = /^(\S+)\s+(\S+)\s+([1-9]\d{0,8})\s+([0-9a-f]{64})$/i;
const CONFLICT_MARK = /^(?:<{7}|={7}|>{7}|\|{7})/;

/** The lines of a folder's lock file; none if it has no such file. Throws INVALID_ARGUMENT with the file and the line. */
export function readLock(folder: string): LockedRelease[] {
  const path = join(folder, LOCK_FILE);
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) return [];
  if (!found.isFile() || found.size > LOCK_BYTES_MAX) {
    throw new CellError("INVALID_ARGUMENT", `reading ${path}: expected a file of at most 1 MiB`);
  }
  return parseLock(path, decodeText(readFileSync(path), `reading ${path}`));
}

/** Writes a folder's lock file, unless it has these lines already. A faulty one is replaced. Throws as `replaceFile`. */
export function writeLock(folder: string, releases: readonly LockedRelease[]): void {
  const text = lockText(releases);
  if (!hasLines(folder, text)) replaceFile(join(folder, LOCK_FILE), text, FILE_MODE);
}

function hasLines(folder: string, text: string): boolean {
  return tolerating(CellError, () => text === lockText(readLock(folder))) ?? false;
}

/** Parses the text of a lock file. `path` is used in errors. */
export function parseLock(path: string, text: string): LockedRelease[] {
  return text.split(/\r\n?|\n/).map((line) => line.trim()).flatMap((line, index) => {
    if (line === "" || line.startsWith("#")) return [];
    const [, service = "", author = "", release, sha256 = ""] = LINE.exec(line) ?? [];
    const key = publicKeyIn(author);
    if (key !== undefined && isServiceName(service)) {
      return [{ service, authority: formatPublicKey(key), release: Number(release), package: sha256.toLowerCase() }];
    }
    const why = CONFLICT_MARK.test(line)
      ? "a merge has left a conflict. Keep the lines of one side"
      : `expected a name, an author's key, a release and a package's hash, found ${JSON.stringify(line.slice(0, 80))}`;
    const advice = "A service without a line is chosen anew, and cell registry install --update chooses all anew.";
    throw new CellError("INVALID_ARGUMENT", `${path}:${index + 1}: ${why}. ${advice}`);
  });
}

/** Formats a lock file, with a line for each release, sorted by name, author and number. */
export function lockText(releases: readonly LockedRelease[]): string {
  const nameOf = ({ service, authority }: LockedRelease) => `${service} ${authority}`;
  const sorted = releases.toSorted((a, b) =>
    nameOf(a) === nameOf(b) ? a.release - b.release : nameOf(a) < nameOf(b) ? -1 : 1
  );
  return [...new Set(sorted.map((line) => `${nameOf(line)} ${line.release} ${line.package}\n`))].join("");
}
