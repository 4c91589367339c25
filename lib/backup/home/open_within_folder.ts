import { closeSync, constants, fstatSync, openSync, readlinkSync } from "node:fs";
import { orElse } from "../../base/mod.ts";
import type { FilePath } from "./non_utf8_paths.ts";
import { ownedFile } from "../../host/sys/mod.ts";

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

function replaced(path: FilePath): Error {
  return Object.assign(new Error(`${path} was replaced by something else`), { code: "ENOENT" });
}

/** Whether an open file is `folder` or is inside it. True on systems without /proc. */
function liesWithin(fd: number, folder: string): boolean {
  const path = orElse(() => readlinkSync(`/proc/self/fd/${fd}`), undefined);
  // Without /proc, there is no sandbox that a service could leave.
  return path === undefined || `${path}/`.startsWith(`${folder}/`);
}
