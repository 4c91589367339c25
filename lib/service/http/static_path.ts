import { realpathSync, type Stats, statSync } from "node:fs";
import { orElse } from "../../base/mod.ts";

/** A file that may be served. */
export interface StaticFile {
  /** Its name in the request, which gives its type. */
  readonly name: string;
  /** The file's real path, without symbolic links. */
  readonly path: string;
  readonly stats: Stats;
  /** Set for a hashed asset of another release. */
  readonly isKept?: true;
}

/**
 * The file for a path of a URL, which is empty or begins with a slash. "folder" stands for a folder with an index.html whose
 * path lacks the last slash. `root` has no symbolic links, and no file outside it is returned.
 */
export function findStaticFile(root: string, urlPath: string): StaticFile | "folder" | undefined {
  const name = decoded(urlPath.endsWith("/") ? `${urlPath}index.html` : urlPath);
  if (name === undefined || !isPublic(name)) return undefined;
  const stats = orElse(() => statSync(root + name, { throwIfNoEntry: false }), undefined);
  if (stats?.isDirectory() && !urlPath.endsWith("/")) return findStaticFile(root, `${urlPath}/`) && "folder";
  if (!stats?.isFile()) return undefined;
  const path = orElse(() => realpathSync(root + name), "");
  return path.startsWith(`${root}/`) && isPublic(path.slice(root.length)) ? { name, path, stats } : undefined;
}

function decoded(urlPath: string): string | undefined {
  if (!/[%\x80-\xff]/.test(urlPath)) return urlPath;
  if (/%(?:2f|00)/i.test(urlPath)) return undefined;
  return orElse(() => decodeURIComponent(urlPath.replace(/[\x80-\xff]/g, escape)), undefined);
}

/**
 * Whether a path may be served. Excludes dotfiles, cell.toml, and empty segments and backslashes, which could cause an
 * open redirect.
 */
function isPublic(name: string): boolean {
  return !/\/\/|\\|\/\.(?!well-known(?:\/|$))/.test(name) && name !== "/cell.toml";
}
