import {
  closeSync,
  constants,
  fchmodSync,
  fstatSync,
  futimesSync,
  openSync,
  readlinkSync,
  readSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { MIB, orElse } from "../../base/mod.ts";
import type { FilePath } from "./non_utf8_paths.ts";
import { ownedFile } from "../../host/sys/mod.ts";

const BLOCK_BYTES = 1 * MIB;
const OWNER_BITS = 0o700;

/** A file or folder that is open for reading. */
type OpenFile = ReturnType<typeof ownedFile>;

/**
 * Opens a file or folder that a service may replace at any moment. `within` is a folder without links in its path. Throws like
 * `openSync`, and ENOENT if a link leads out of `within`, or the path is now something else, such as a pipe.
 */
export function openWithin(path: FilePath, within: string | undefined): OpenFile {
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const found = fstatSync(fd);
  if ((found.isFile() || found.isDirectory()) && (within === undefined || liesWithin(fd, within))) return ownedFile(fd);
  closeSync(fd);
  throw replaced(path);
}

/** Copies a file with its mode and time. Throws like `openWithin`. */
export function copyWithin(source: string, target: string, within: string): void {
  using file = openWithin(source, within);
  copyOpenFile(file, target);
}

/** Copies a file with its mode and time, through its descriptor alone. Throws ENOENT for a folder. */
export function copyOpenFile({ fd }: OpenFile, target: string): void {
  const found = fstatSync(fd);
  if (!found.isFile()) throw replaced(target);
  rmSync(target, { force: true });
  const copy = openSync(target, "wx", OWNER_BITS);
  using _ = ownedFile(copy);
  const block = Buffer.allocUnsafe(BLOCK_BYTES);
  for (let count; (count = readSync(fd, block)) > 0;) writeFileSync(copy, block.subarray(0, count));
  fchmodSync(copy, found.mode & OWNER_BITS);
  futimesSync(copy, found.atime, found.mtime);
}

function replaced(path: FilePath): Error {
  return Object.assign(new Error(`${path} was replaced by something else`), { code: "ENOENT" });
}

/** Whether an open file is `folder` or is inside it. True on systems without /proc. */
function liesWithin(fd: number, folder: string): boolean {
  const path = orElse(() => readlinkSync(`/proc/self/fd/${fd}`), undefined);
  // Without /proc, there is no sandbox that a service could leave.
  return path === undefined || `${path}/`.startsWith(`${folder}/`);
}
