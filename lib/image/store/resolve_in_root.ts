import { lstatSync, readlinkSync } from "node:fs";
import { tolerating } from "../../base/mod.ts";
import { invalidImage, quoted } from "../format/mod.ts";

/** The maximum number of symbolic links in one lookup, as in Linux. */
const LINKS_MAX = 40;

/**
 * Looks up `path` as if the folder `root` were `/`. Returns a path of this machine within `root` that passes no symbolic link
 * there, and need not exist. That holds only while no other process changes the folder. Throws INVALID_ARGUMENT for a loop.
 */
export function resolveInRoot(root: string, path: string): string {
  const pending = path.split("/").reverse();
  let resolved = "";
  for (let links = 0; pending.length > 0;) {
    const name = pending.pop()!;
    if (name === "" || name === ".") continue;
    const next = `${root}${resolved}/${name}`;
    if (name === "..") resolved = resolved.slice(0, resolved.lastIndexOf("/"));
    else if (tolerating(["ENOTDIR"], () => lstatSync(next, { throwIfNoEntry: false }))?.isSymbolicLink()) {
      if (++links > LINKS_MAX) {
        throw invalidImage(`${quoted(path)} leads through more than ${LINKS_MAX} symbolic links`);
      }
      const target = readlinkSync(next);
      if (target.startsWith("/")) resolved = "";
      pending.push(...target.split("/").reverse());
    } else resolved += `/${name}`;
  }
  return root + resolved;
}
