import { existsSync, lstatSync, readdirSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative, resolve } from "node:path";
import { orElse } from "../../base/mod.ts";
import { home, hungDiskAt, hungDisks } from "../home/mod.ts";
import type { CapsidSettings } from "./capsid_settings.ts";

/** The maximum number of symlinks that the kernel follows in one path. */
export const LINKS_MAX = 40;
const MISSING = "does not exist on this machine";

/** A problem with a path in `read` or `write` of `[cell.capsid]`. */
export interface PathProblem {
  readonly key: "read" | "write";
  readonly path: string;
  /** The words that follow the path in `message`. */
  readonly problem: string;
  /** The error message. It begins with the table and the key, and ends with advice. */
  readonly message: string;
}

/** Whether `path` is `folder` or lies below it. Both must be absolute and normalized. */
export function isWithin(path: string, folder: string): boolean {
  return path === folder || path.startsWith(join(folder, "/"));
}

/** Resolves the symlinks in the existing part of `path`. */
export function resolvedPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(resolvedPath(dirname(path)), basename(path));
}

/**
 * Returns the real locations of the home: the home itself, and the outside folders that its symlinks point to. Users
 * move `data/`, or one service's folder, to a larger disk that way. The data folder of `service` is omitted. A link
 * to a disk that hangs cannot be resolved, so that whole disk counts.
 */
export function homePlaces(service?: string): string[] {
  const real = resolvedPath(home());
  const own = service === undefined ? undefined : resolvedPath(join(real, "data", service));
  const answers = (path: string): boolean => hungDiskAt(join(home(), relative(real, path))) === undefined;
  const hungPlaces = [...hungDisks()].filter(([folder]) => isWithin(folder, home()))
    .map(([, { mountPoint }]) => mountPoint).filter((mountPoint) => !isWithin(mountPoint, real));
  const linked = [real, join(real, "data")].filter(answers).filter(existsSync)
    .flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)))
    .filter(answers)
    .filter((path) => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() && existsSync(path))
    .map((path) => realpathSync(path))
    .filter((path) => path !== own && statSync(path).isDirectory() && !isWithin(path, real) && !isWithin(real, path));
  return [real, ...linked, ...new Set(hungPlaces)];
}

/** Returns the problem with the first path that is invalid on every machine, such as a relative path. */
export function writtenPathProblem(settings: Pick<CapsidSettings, "read" | "write">): PathProblem | undefined {
  return firstProblem(settings, (path) => {
    if (!isAbsolute(path)) return path.startsWith("~") ? "is not absolute: ~ is not expanded" : "is not absolute";
    // Refuse a path inside a writable folder: the service could replace it with a symlink, and the next instance would
    // get access to the link's target.
    const above = settings.write.find((other) =>
      isAbsolute(other) && resolve(other) !== resolve(path) && isWithin(resolve(path), resolve(other))
    );
    return systemProblem(resolve(path)) ??
      (above === undefined ? undefined : `lies in ${above}, which write has already`);
  });
}

/**
 * Returns the problem with the first `read` or `write` path that is missing on this machine, that would expose the cell
 * home, or that the service could redirect with a symlink.
 */
export function localPathProblem(settings: Pick<CapsidSettings, "read" | "write">): PathProblem | undefined {
  if (settings.read.length + settings.write.length === 0) return undefined;
  return writtenPathProblem(settings) ?? firstProblem(settings, (path) => {
    const real = resolvedPath(resolve(path));
    const { entries } = followPath(resolve(path));
    const ofHome = homeProblem(real, entries);
    if (ofHome !== undefined) return ofHome;
    const above = settings.write.find((other) => passes(entries, resolvedPath(resolve(other))));
    if (above !== undefined) return `leads through ${above}, where the service could replace it with a link`;
    return systemProblem(real) ?? (existsSync(path) ? undefined : MISSING);
  });
}

/** Why a real path, with the `entries` of `followPath`, would expose the cell home; undefined if it would not. */
export function homeProblem(real: string, entries: readonly string[]): string | undefined {
  const places = homePlaces();
  const closed = `the cell home ${home()}, which has the keys of the node and the data of other services`;
  if (places.some((place) => isWithin(real, place) || passes(entries, place))) return `belongs to ${closed}`;
  return places.some((place) => isWithin(place, real)) ? `holds ${closed}` : undefined;
}

function passes(entries: readonly string[], folder: string): boolean {
  return entries.some((entry) => isWithin(dirname(entry), folder));
}

/**
 * Resolves a path as the kernel does. Also returns every directory entry on the way, each under the real path of its
 * folder, and the links among them. It does not touch the entries for which `isSkipped` holds, and takes them for folders.
 */
export function followPath(
  path: string,
  isSkipped: (entry: string) => boolean = () => false,
): { real: string; entries: string[]; links: string[] } {
  const entries: string[] = [];
  const links: string[] = [];
  const names = path.split("/");
  let real = "/";
  while (names.length > 0 && links.length <= LINKS_MAX) {
    const name = names.shift()!;
    const entry = join(real, name);
    if (!["", ".", ".."].includes(name)) entries.push(entry);
    const target = isSkipped(entry) ? undefined : orElse(() => readlinkSync(entry), undefined);
    if (target === undefined) {
      real = entry;
      continue;
    }
    links.push(entry);
    names.unshift(...target.split("/"));
    if (isAbsolute(target)) real = "/";
  }
  return { real, entries, links };
}

function systemProblem(path: string): string | undefined {
  if (path === "/") return 'is the whole machine: for that write sandbox = "off"';
  return isWithin(path, "/proc") ? "shows other processes: the service has a /proc of its own" : undefined;
}

function firstProblem(
  settings: Pick<CapsidSettings, "read" | "write">,
  problemOf: (path: string) => string | undefined,
): PathProblem | undefined {
  for (const key of ["read", "write"] as const) {
    for (const path of settings[key]) {
      const problem = problemOf(path);
      if (problem === undefined) continue;
      const advice = problem === MISSING ? "Create it, or leave it out" : `Write for example ${key} = ["/srv/photos"]`;
      return { key, path, problem, message: `[cell.capsid] ${key}: ${JSON.stringify(path)} ${problem}. ${advice}` };
    }
  }
  return undefined;
}
