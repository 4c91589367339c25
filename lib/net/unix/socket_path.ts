import { closeSync, constants, mkdtempSync, openSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { CellError } from "../../base/mod.ts";

/**
 * The capacity of `sockaddr_un.sun_path` without its final NUL. The field has 108 bytes on Linux (unix(7)), and 104 on
 * the BSDs and macOS.
 */
const PATH_BYTES_MAX = process.platform === "linux" ? 107 : 103;

/** How a path that is too long gets a short name. */
export type Shortening = "descriptor" | "symlink";

/** A path to a socket that fits `sockaddr_un`. Disposal removes the short alias; the file at the real path stays. */
export interface SocketPath extends Disposable {
  readonly path: string;
}

/**
 * Returns the path itself if it fits into a socket address, or else a temporary short alias. On Linux the alias uses a
 * descriptor of the folder, which needs no new file; elsewhere it uses a symlink in a private temporary folder.
 */
export function socketPath(
  path: string,
  shortening: Shortening = process.platform === "linux" ? "descriptor" : "symlink",
): SocketPath {
  if (Buffer.byteLength(path) <= PATH_BYTES_MAX) return { path, [Symbol.dispose]: () => {} };
  const shortened = shortening === "descriptor" ? throughDescriptor(path) : throughSymlink(path);
  if (Buffer.byteLength(shortened.path) <= PATH_BYTES_MAX) return shortened;
  shortened[Symbol.dispose]();
  throw new CellError(
    "INVALID_ARGUMENT",
    `the socket's file name ${basename(path)} is too long: its folder may be of any length, the name may not`,
  );
}

function throughDescriptor(path: string): SocketPath {
  const fd = openSync(dirname(path), constants.O_RDONLY | constants.O_DIRECTORY);
  return { path: `/proc/self/fd/${fd}/${basename(path)}`, [Symbol.dispose]: () => closeSync(fd) };
}

function throughSymlink(path: string): SocketPath {
  const folder = mkdtempSync(join(tmpdir(), "cell-"));
  symlinkSync(resolve(dirname(path)), join(folder, "d"));
  return { path: join(folder, "d", basename(path)), [Symbol.dispose]: () => rmSync(folder, { recursive: true }) };
}
