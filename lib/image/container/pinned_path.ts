import { closeSync, constants, fstatSync, lstatSync, mkdirSync, openSync } from "node:fs";
import { CellError, tolerating } from "../../base/mod.ts";

/** The Linux open(2) flag that refers to a file of any kind without opening it. */
const O_PATH = 0o10000000;

/** A path that keeps leading to the same file, whatever is renamed meanwhile. */
export interface PinnedPath extends Disposable {
  readonly path: string;
}

/**
 * Opens `name` below `folder` one part at a time, and creates the missing parts. `name` has no "..". Throws
 * FAILED_PRECONDITION if a part is a symbolic link or of the wrong kind.
 */
export function pinPath(folder: string, name: string, kind: "folder" | "file"): PinnedPath {
  using files = new DisposableStack();
  const parts = name.split("/").filter((part) => part !== "");
  let path = folder;
  for (const [index, part] of parts.entries()) {
    const wanted = index === parts.length - 1 ? kind : "folder";
    const next = `${path}/${part}`;
    if (lstatSync(next, { throwIfNoEntry: false }) === undefined) {
      tolerating(["EEXIST"], () => wanted === "folder" ? mkdirSync(next) : closeSync(openSync(next, "wx")));
    }
    const fd = files.adopt(openSync(next, O_PATH | constants.O_NOFOLLOW), closeSync);
    const entry = fstatSync(fd);
    const found = entry.isDirectory() ? "folder" : entry.isSymbolicLink() ? "symbolic link" : "file";
    if (found !== wanted) {
      const place = parts.slice(0, index + 1).join("/");
      throw new CellError("FAILED_PRECONDITION", `expected a ${wanted} at /${place}, found a ${found}`);
    }
    path = `/proc/self/fd/${fd}`;
  }
  return Object.assign(files.move(), { path });
}
