import { lstatSync } from "node:fs";
import { join } from "node:path";
import { CONTROLS } from "../../base/mod.ts";

const PATH_BYTES_MAX = 1024;
/**
 * The maximum length of an output's file name. File systems allow 255 bytes, and the temporary file's name adds a UUID.
 */
const NAME_BYTES_MAX = 200;
const ODD_CHARACTER = new RegExp(`[${CONTROLS}\\p{Cf}\\p{Cs}\\\\]`, "u");
/** The files that no macro may write, because they control how a project is built and what runs in it. */
const SETTINGS = new Set(["cell.toml", "cell.lock", "package.json", "tsconfig.json", "bunfig.toml", "cell-env.d.ts"]);

/** Normalizes a path's case and Unicode form, to detect paths that some file systems treat as one file. */
export function foldedPath(path: string): string {
  return path.normalize("NFC").toLowerCase();
}

/**
 * Returns why a macro may not write to a path, phrased to follow "the path", or undefined if it may. Does not access
 * the disk.
 */
export function pathObjection(path: string): string | undefined {
  const names = foldedPath(path).split("/");
  if (/^(?:\/|~\/|[A-Za-z]:)/.test(path) || names.includes("..")) return "leads outside of the project";
  if (ODD_CHARACTER.test(path)) return "has a backslash or an invisible character";
  if (names.includes("")) return "names no file";
  if (Buffer.byteLength(path) > PATH_BYTES_MAX || names.some((name) => Buffer.byteLength(name) > NAME_BYTES_MAX)) {
    return `is longer than ${PATH_BYTES_MAX} bytes, or has a name of more than ${NAME_BYTES_MAX}`;
  }
  if (names.some((name) => name.startsWith("."))) return "leads to a hidden file or folder";
  if (names.includes("node_modules")) return "leads into node_modules";
  return SETTINGS.has(names.at(-1)!) ? "names a file with the project's settings" : undefined;
}

/** Returns why a regular file cannot be written at a path in the project, or undefined if it can. */
export function placeObjection(project: string, path: string): string | undefined {
  const names = path.split("/");
  for (let count = 1; count <= names.length; count++) {
    const part = names.slice(0, count).join("/");
    const found = lstatSync(join(project, part), { throwIfNoEntry: false });
    if (found === undefined) return undefined;
    if (found.isSymbolicLink()) return `${part} is a symbolic link`;
    if (count < names.length && !found.isDirectory()) return `${part} is no folder`;
    if (count === names.length && !found.isFile()) return `${part} is no plain file`;
  }
  return undefined;
}
