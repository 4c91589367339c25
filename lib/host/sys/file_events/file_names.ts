/**
 * File names as strings. A name on Linux is any sequence of bytes. A byte that is not part of valid UTF-8 becomes a lone
 * surrogate from U+DC80 to U+DCFF, like Python's `surrogateescape`. `toWellFormed` makes such a name printable.
 * The runtime's `node:path` replaces lone surrogates, so this file has the three functions that such paths need.
 */
import { isUtf8 } from "node:buffer";

const ESCAPE_BASE = 0xdc00;
const CHARACTER_BYTES = [1, 2, 3, 4];

/** Decodes a name or a path, so that `nameBytes` returns the same bytes. */
export function decodeName(bytes: Buffer, start = 0, end: number = bytes.length): string {
  const text = bytes.toString("utf8", start, end);
  if (!text.includes("\ufffd")) return text;
  let name = "";
  for (let rest = bytes.subarray(start, end); rest.length > 0;) {
    const length = CHARACTER_BYTES.find((count) => isUtf8(rest.subarray(0, count)));
    name += length === undefined ? String.fromCharCode(ESCAPE_BASE + rest[0]!) : rest.toString("utf8", 0, length);
    rest = rest.subarray(length ?? 1);
  }
  return name;
}

/** Returns the bytes of a name or a path. */
export function nameBytes(name: string): Buffer {
  if (name.isWellFormed()) return Buffer.from(name);
  return Buffer.concat(
    Array.from(name, (one) => one.isWellFormed() ? Buffer.from(one) : Buffer.of(one.charCodeAt(0) - ESCAPE_BASE)),
  );
}

/** Returns a path in the form that `node:fs` needs. */
export function systemPath(path: string): string | Buffer {
  return path.isWellFormed() ? path : nameBytes(path);
}

/** Like `join` of `node:path`, but it does not resolve "." and "..". */
export function joinPath(folder: string, path: string): string {
  return folder === "" || path === "" ? folder + path : `${folder}/${path}`;
}

/** Like `dirname` of `node:path`, for a path without a slash at its end. */
export function folderOf(path: string): string {
  const end = path.lastIndexOf("/");
  return end < 0 ? "." : path.slice(0, end || 1);
}

/** Like `basename` of `node:path`, for a path without a slash at its end. */
export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}
