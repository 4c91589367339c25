import { readdirSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { textIfReadable } from "../../host/sys/mod.ts";
import { typesFolder } from "./project_folder.ts";
import { type ProjectConfig, readProjectConfig } from "./read_tsconfig.ts";
import { writeIfChanged } from "./write_if_changed.ts";

/** The file that leads tsc and editors to `.cell/types`, which no pattern of a tsconfig.json finds by itself. */
export const POINTER_FILE = "cell-env.d.ts";
const POINTER_HEAD = '// Written by cell: it makes "cell" and "cell:NAME" known to tsc and to editors.\n';

/** What was done for a project's own type checker. */
export interface EditorTypes {
  /** The pointer, if it is new. */
  readonly created?: string;
  /** The pointer, if it is new or has changed. */
  readonly written?: string;
  /** What the user has to do, if a pointer is not enough. */
  readonly advice?: string;
}

/**
 * Makes the declarations in `.cell/types` part of the project that a tsconfig.json describes, without changing that file: a
 * pointer to them is put among the files that it includes. `source` is the file that they are wanted for.
 */
export async function pointToTypes(project: string, config: ProjectConfig, source: string): Promise<EditorTypes> {
  const types = typesFolder(project);
  if (config.fileNames.includes(join(types, "cell.d.ts"))) return {};
  const known = config.fileNames.find((path) => basename(path) === POINTER_FILE);
  const neighbour = config.fileNames.includes(source) ? source : config.fileNames[0] ?? source;
  const path = known ?? join(dirname(neighbour), POINTER_FILE);
  const before = textIfReadable(path);
  if (before !== undefined && !before.startsWith(POINTER_HEAD)) return {};
  const references = readdirSync(types).filter((name) => name.endsWith(".d.ts")).sort()
    .map((name) => `/// <reference path=${JSON.stringify(relative(dirname(path), join(types, name)))} />\n`);
  const text = POINTER_HEAD + references.join("");
  writeIfChanged(path, text);
  const done = { ...(before === undefined && { created: path }), ...(before !== text && { written: path }) };
  // A tsconfig.json without files only refers to others, which include them.
  if (known !== undefined || config.fileNames.length === 0) return done;
  if ((await readProjectConfig(config.path)).fileNames.includes(path)) return done;
  const entry = JSON.stringify(relative(dirname(config.path), path));
  return { ...done, advice: `for tsc and editors to know "cell", add ${entry} to "include" in ${config.path}` };
}
