import { isUtf8 } from "node:buffer";
import { errorCode } from "../../base/mod.ts";

/** A path as text; as bytes where these are no UTF-8, which Linux allows in names. */
export type FilePath = string | Buffer;

/** The path of what `folder` has under a name. */
export function pathIn(folder: FilePath, name: FilePath): FilePath {
  if (typeof folder === "string" && typeof name === "string") return `${folder}/${name}`;
  return Buffer.concat([Buffer.from(folder as string), Buffer.from("/"), Buffer.from(name as string)]);
}

/** A name as the kernel gives it. */
export function fileName(bytes: Buffer): FilePath {
  return isUtf8(bytes) ? bytes.toString() : bytes;
}

/** The errors for a file that was removed or replaced meanwhile, or whose folder was. */
export const GONE = ["ENOENT", "ENOTDIR", "ELOOP", "ENXIO"];

/** The warning for a file that its service has closed or nested too deep. Throws any other error again. */
export function unreadable(path: FilePath, error: unknown): string {
  const code = String(errorCode(error));
  if (!["EACCES", "ENAMETOOLONG"].includes(code)) throw error;
  return `${path} cannot be read (${code}): left out`;
}
