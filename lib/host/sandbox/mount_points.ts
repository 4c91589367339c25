import { lstatSync, readlinkSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { isWithin, LINKS_MAX } from "./allowed_path_checks.ts";

/**
 * The place at which each of `paths` is mounted in an empty root. That is the path itself, unless a mounted folder shows a
 * link on the way: nothing can be mounted on a link, so the path is mounted where the link leads.
 */
export function mountPoints(paths: readonly string[]): Map<string, string> {
  // A folder that has moved shows links at its new place, too.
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

/** /a and /a/b for /a/b. */
function stepsTo(path: string): string[] {
  return path === "/" ? [] : [...stepsTo(dirname(path)), path];
}
