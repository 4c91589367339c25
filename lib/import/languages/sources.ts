import { join } from "node:path";
import { CellError, tolerating } from "../../base/mod.ts";
import type { ProjectFolder, Todo } from "../proposal/mod.ts";

/** A search ends after this many files and folders. The code that starts a project lies near its top. */
export const PATHS_MAX = 5000;
/** Longer lines are minified code or data. */
const LINE_LENGTH_MAX = 500;
const SKIPPED_NAME =
  /^(?:\..*|node_modules|vendor|venv|env|site-packages|__\w+__|dist|build|coverage|tests?|examples?|docs|scripts)$|^(?:test_|conftest)|[._](?:test|spec)\./;
const COMMENT = /^\s*(?:#|\/\/|\/?\*)/;
const READS_PORT = /env\.PORT\b|["'`]PORT["'`,]|\bPORT\b[^\n]*\} = .*env|\bPORT: /;
const FIXED_PORT = /(?:\.listen\(\s*|\bport["']?\s*(?::?=|:)\s*["']?|["'](?:localhost|[\d.]*):)(\d{4,5}|80)\b/i;

/** A file of the project's own code. Its comment lines are empty. */
export interface Source {
  readonly path: string;
  readonly text: string;
}

/** The paths that `readSources` has found below each root, and the files that it has read. */
interface Search {
  readonly paths: Map<string | undefined, readonly string[]>;
  readonly sources: Map<string, Source>;
}

/** An import searches the project for each of its programs, and would otherwise read all files as often. */
const searches = new WeakMap<ProjectFolder, Search>();

/**
 * Reads the sources whose names match, the topmost first. Tests, dependencies and unreadable files are left out. A
 * `root` has only the program's code, so no name below it is skipped: Java has packages such as `com/example`.
 * Only a new `ProjectFolder` sees the changes since an earlier call.
 */
export function readSources(project: ProjectFolder, names: RegExp, root?: string): Source[] {
  const { paths, sources } = searches.getOrInsertComputed(project, () => ({ paths: new Map(), sources: new Map() }));
  return paths.getOrInsertComputed(root, () => pathsBelow(project, root))
    .filter((path) => names.test(path))
    .map((path) => sources.getOrInsertComputed(path, () => readSource(project, path)));
}

/** Tells the user if a search of `readSources` has reached its limit. Call it after all searches. */
export function unreadSourceTodos(project: ProjectFolder): Todo[] {
  if (!searches.get(project)?.paths.values().some(({ length }) => length >= PATHS_MAX)) return [];
  return [{
    text: `The import has read only the topmost ${PATHS_MAX.toLocaleString("en-US")} files and folders. ` +
      "Check whether the code below them needs a variable, a database or a folder that it writes.",
    isEssential: false,
  }];
}

function pathsBelow(project: ProjectFolder, root: string | undefined): string[] {
  const paths = [root ?? "."];
  for (let index = 0; index < paths.length && paths.length < PATHS_MAX; index++) {
    const folder = paths[index]!;
    const inner = project.hasFolder(folder) ? project.list(folder).slice(0, PATHS_MAX) : [];
    paths.push(
      ...inner.filter((name) => root !== undefined || !SKIPPED_NAME.test(name)).map((name) => join(folder, name)),
    );
  }
  return paths;
}

function readSource(project: ProjectFolder, path: string): Source {
  const lines = tolerating(CellError, () => project.text(path))?.split("\n") ?? [];
  return {
    path,
    text: lines.map((line) => line.length > LINE_LENGTH_MAX || COMMENT.test(line) ? "" : line).join("\n"),
  };
}

/** The position of the first match, as `FILE:LINE`. */
export function positionOf(sources: readonly Source[], pattern: RegExp): string | undefined {
  const source = sources.find(({ text }) => pattern.test(text));
  return source && `${source.path}:${source.text.slice(0, source.text.search(pattern)).split("\n").length}`;
}

/** Returns `todo` with the position of the first match, or nothing without a match. */
export function todoAt(sources: readonly Source[], pattern: RegExp, todo: Todo): Todo[] {
  const at = positionOf(sources, pattern);
  return at === undefined ? [] : [{ ...todo, at }];
}

/** Asks to write `expression` instead of a fixed port in a source that matches `listens`, if no source reads PORT. */
export function fixedPortTodos(
  sources: readonly Source[],
  listens: RegExp,
  expression: string,
  fixed: RegExp = FIXED_PORT,
): Todo[] {
  if (sources.some(({ text }) => READS_PORT.test(text))) return [];
  return todoAt(sources.filter(({ text }) => listens.test(text)), fixed, {
    text: "The port is fixed, and Cell gives each instance its own. Listen at:",
    lines: [expression],
    isEssential: true,
  });
}

/** The scripts at the top of a static site's project. A deploy would take one of them for the site's server. */
export function sourcesAtTop(project: ProjectFolder): string[] {
  return project.list(".").filter((name) => /(?<!\.config|\.d)\.(?:m?[jt]s|tsx)$/.test(name));
}

/** Like `fixedPortTodos`, and also asks if the port comes from elsewhere, such as a file of settings. */
export function portTodos(sources: readonly Source[], listens: RegExp, expression: string, fixed?: RegExp): Todo[] {
  const todos = fixedPortTodos(sources, listens, expression, fixed);
  if (todos.length > 0 || sources.some(({ text }) => READS_PORT.test(text))) return todos;
  return todoAt(sources, listens, {
    text: "Found no code that reads PORT, and Cell gives each instance its own. If the program has an option or a " +
      "variable for it, pass {port} in [cell] command or [cell.env]. Otherwise listen at:",
    lines: [expression],
    isEssential: true,
  });
}

/** The files of settings that may name a database, whose URL's options are cut off. */
export function settingsOf(project: ProjectFolder): Source[] {
  return readSources(project, /^(?:config\w*\/)?(?:config|settings|base|default|production)\.(?:ya?ml|toml)$/)
    .map(({ path, text }) => ({ path, text: text.replace(/\?[^\s"']*/g, "") }));
}
