import { isUtf8 } from "node:buffer";

/** A path: a string, or raw bytes if it is not valid UTF-8, which Linux allows. */
export type FilePath = string | Buffer;

/** Joins `folder` and `name`. */
export function pathIn(folder: FilePath, name: FilePath): FilePath {
  if (typeof folder === "string" && typeof name === "string") return `${folder}/${name}`;
  return Buffer.concat([Buffer.from(folder as string), Buffer.from("/"), Buffer.from(name as string)]);
}

/** Converts a raw file name to a string if it is valid UTF-8. */
export function fileName(bytes: Buffer): FilePath {
  return isUtf8(bytes) ? bytes.toString() : bytes;
}

/** The error codes that mean that a file or its folder was concurrently removed or replaced. */
export const GONE = ["ENOENT", "ENOTDIR", "ELOOP", "ENXIO"];
