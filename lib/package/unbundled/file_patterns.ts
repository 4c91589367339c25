import { readdirSync, statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { CellError, orElse } from "../../base/mod.ts";
import { PACKAGE_FILES_MAX } from "../format/mod.ts";

/** Matches a glob's wildcard characters. */
const WILDCARD = /[*{?[]/;
/** The maximum depth of a walk, which also ends link cycles. */
const DEPTH_MAX = 24;

/** Returns the folder before a pattern's first wildcard, or the path itself if it has none. */
export function baseOf(pattern: string): string {
  const wildcard = kindOf(pattern) === undefined ? pattern.search(WILDCARD) : -1;
  return wildcard === -1 ? pattern.replace(/(?<=.)\/$/, "") : pattern.slice(0, pattern.lastIndexOf("/", wildcard));
}

/**
 * Returns the sorted files that match an absolute pattern; a folder matches all its contents. Wildcards skip
 * `node_modules`, `__pycache__` and dotfiles. Throws RESOURCE_EXHAUSTED if there are too many files for a package.
 */
export function filesMatching(pattern: string): string[] {
  const base = baseOf(pattern);
  const kind = kindOf(base);
  const rest = pattern.slice(base.length + 1);
  if (kind !== "folder") return kind === "file" && rest === "" ? [base] : [];
  const glob = new Bun.Glob(rest === "" ? "**" : rest);
  // Without `**`, the pattern determines the depth of its matches.
  const levels = rest === "" || rest.includes("**") ? DEPTH_MAX : rest.split("/").length;
  const files: string[] = [];
  const walk = (folder: string, depth: number, isMatched: boolean): void => {
    for (const name of readdirSync(folder).sort()) {
      if (name.startsWith(".") || name === "node_modules" || name === "__pycache__") continue;
      const path = join(folder, name);
      const matches = isMatched || glob.match(path.slice(base.length + 1));
      const kind = kindOf(path);
      if (kind === "file" && matches) files.push(path);
      if (kind === "folder" && depth < (matches ? DEPTH_MAX : levels)) walk(path, depth + 1, matches);
      if (files.length > PACKAGE_FILES_MAX) {
        throw new CellError("RESOURCE_EXHAUSTED", `packing ${pattern}: expected at most ${PACKAGE_FILES_MAX} files`);
      }
    }
  };
  walk(base, 1, false);
  return files;
}

/**
 * Returns whether a path is a file or a folder, following links. Undefined for missing paths, sockets, devices and
 * pipes.
 */
export function kindOf(path: string): "file" | "folder" | undefined {
  const stats = orElse(() => statSync(path), undefined);
  return stats?.isFile() ? "file" : stats?.isDirectory() ? "folder" : undefined;
}

/**
 * Returns a test of whether a path or one of its parent folders matches any pattern. Patterns are relative to `folder`,
 * and also match dotfiles.
 */
export function matcherOf(folder: string, patterns: readonly string[]): (path: string) => boolean {
  const texts = patterns.map((pattern) => relative(folder, resolve(folder, pattern)));
  const globs = texts.map((text) => new Bun.Glob(text));
  return (path) =>
    texts.length > 0 && relative(folder, path).split("/").some((_, index, parts) => {
      const name = parts.slice(0, index + 1).join("/");
      return parts[index] !== ".." && (texts.includes(name) || globs.some((glob) => glob.match(name)));
    });
}

/** Whether `path` equals `folder` or is inside it. */
export function isInside(path: string, folder: string): boolean {
  return `${path}/`.startsWith(join(folder, "/"));
}

/** Whether any component of `path` below `folder` begins with a dot. */
export function hasDotName(folder: string, path: string): boolean {
  return relative(folder, path).split("/").some((name) => name.startsWith("."));
}

/** The patterns that begin with `!`, without it. */
export function exclusionsOf(patterns: readonly string[]): string[] {
  return patterns.filter((pattern) => pattern.startsWith("!")).map((pattern) => pattern.slice(1));
}
