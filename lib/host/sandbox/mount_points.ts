import { lstatSync, readlinkSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { isWithin, LINKS_MAX } from "./allowed_path_checks.ts";

/**
 * Returns the mount point of each of `paths` in an empty root. That is the path itself, unless it passes through a
 * symlink inside a mounted folder. Nothing can be mounted on a symlink, so the path is then mounted at the link's
 * target.
 */
export function mountPoints(paths: readonly string[]): Map<string, string> {
  // A folder that is mounted at a link's target also exposes its own symlinks there.
  const folders = [...paths, ...paths.map((path) => behindLinks(path, paths))];
  return new Map(paths.map((path) => [path, behindLinks(path, folders)]));
}

function behindLinks(path: string, folders: readonly string[], linksLeft = LINKS_MAX): string {
  const link = stepsTo(path).find((step) =>
    folders.some((folder) => isWithin(dirname(step), folder)) &&
    lstatSync(step, { throwIfNoEntry: false })?.isSymbolicLink()
  );
  if (link === undefined || linksLeft === 0) return path;
  return behindLinks(resolve(dirname(link), readlinkSync(link), relative(link, path)), folders, linksLeft - 1);
}

/** Returns the prefixes of a path: /a and /a/b for /a/b. */
function stepsTo(path: string): string[] {
  return path === "/" ? [] : [...stepsTo(dirname(path)), path];
}
