/** Warns of the paths that a program's command names, and that the deployed program will not find. */
import { readdirSync } from "node:fs";
import { isAbsolute, relative, resolve } from "node:path";
import { orElse } from "../../base/mod.ts";
import { CODE_NAME } from "../format/mod.ts";
import { isInside, kindOf } from "./file_patterns.ts";
import { npmManifestOf } from "./npm_packages.ts";
import type { TreeContent } from "./tree_layout.ts";

const SCRIPT_RUNNER = /^(?:npm|pnpm|yarn|bun)$/;

/**
 * Returns the absolute paths that a command names: its arguments that are files, and the code in any other part of it,
 * such as a line for a shell or a script of package.json.
 */
export function commandPaths(folder: string, [program = "", ...words]: readonly string[]): string[] {
  const script = SCRIPT_RUNNER.test(program)
    ? npmManifestOf(folder).scripts?.[words.find((word) => word !== "run") ?? ""]
    : undefined;
  const parts = (typeof script === "string" ? [script] : words).flatMap((word) => word.split(/[\s=;"']+/));
  // An absolute path outside of the folder belongs to the node.
  const pathsOf = (names: readonly string[]): string[] =>
    names.filter((name) => !isAbsolute(name) || isInside(name, folder)).map((name) => resolve(folder, name));
  const files = pathsOf(words).filter((path) => kindOf(path) === "file");
  const code = pathsOf(parts).filter((path) => path !== folder).flatMap((path) =>
    [path, `${path}.js`].find(isCode) ?? []
  );
  return [...new Set([...files, ...code])];
}

/** Returns a warning for each of the `commandPaths` that the program will not find. */
export function commandPathWarnings(
  content: TreeContent,
  folder: string,
  paths: readonly string[],
  isExcluded: (path: string) => boolean,
): string[] {
  return paths.flatMap((path) => {
    const start = `the command names ${relative(folder, path)}, which`;
    if (!isInside(path, folder)) {
      return `${start} a deployed program does not find, because it lies outside of its folder. ` +
        'Name the folder with all the code, as in [cell] source = "..", and write the paths from there';
    }
    if (content.holds(path)) return [];
    return `${start} is not packed. ${isExcluded(path) ? "cell.toml excludes it" : packingAdvice(folder, path)}`;
  });
}

/** Returns the sentence that says how to pack a path. */
export function packingAdvice(folder: string, path: string): string {
  const name = relative(folder, path);
  // A folder in `files` does not bring the dot names in it, so name the last of those, or else the topmost folder.
  const pattern = /^(?:.*\/(?=\.))?[^/]*/.exec(name)![0];
  return `To pack it: [cell] files = [${JSON.stringify(pattern)}]`;
}

/** Whether a path is code or a page, or a folder with either. Any other folder may be meant for data. */
function isCode(path: string): boolean {
  const kind = kindOf(path);
  const names = kind === "folder" ? orElse(() => readdirSync(path), []) : kind === "file" ? [path] : [];
  return names.some((name) => CODE_NAME.test(name) || name.endsWith(".html"));
}
