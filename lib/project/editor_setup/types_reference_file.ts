import { readdirSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { textIfReadable } from "../../host/sys/mod.ts";
import { configFileOf } from "../../schema/typescript/mod.ts";
import { typesFolder } from "./project_folder.ts";
import { type ProjectConfig, readProjectConfig } from "./read_tsconfig.ts";
import { writeIfChanged } from "./write_if_changed.ts";
import { writeSdkDeclaration } from "./declaration_files.ts";

/**
 * The file that points tsc and editors to `.cell/types`, which the patterns of a tsconfig.json do not match by default.
 */
export const POINTER_FILE = "cell-env.d.ts";
const POINTER_HEAD = '// Written by cell: it makes "cell" and "cell:NAME" known to tsc and to editors.\n';

/** The result of making Cell's types visible to a project's type checker. */
export interface EditorTypes {
  /** The path of `cell-env.d.ts`, if it was created. */
  readonly created?: string;
  /** The path of `cell-env.d.ts`, if it was created or changed. */
  readonly written?: string;
  /** Instructions for the user, if `cell-env.d.ts` is not enough. */
  readonly advice?: string;
}

/**
 * Adds the declarations in `.cell/types` to a project without changing its tsconfig.json, by writing a `cell-env.d.ts`
 * among the included files. `source` is the file that needs the declarations.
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
  // A tsconfig.json without files only references other configurations, which include the sources.
  if (known !== undefined || config.fileNames.length === 0) return done;
  if ((await readProjectConfig(config.path)).fileNames.includes(path)) return done;
  const entry = JSON.stringify(relative(dirname(config.path), path));
  return { ...done, advice: `for tsc and editors to know "cell", add ${entry} to "include" in ${config.path}` };
}

/**
 * Makes "cell" and the current declarations in `.cell/types` visible to tsc and editors. Returns the files written, and
 * any advice.
 */
export async function setUpEditorTypes(project: string, source: string): Promise<EditorTypes> {
  writeSdkDeclaration(project);
  const configFile = configFileOf(source);
  return configFile === undefined ? {} : await pointToTypes(project, await readProjectConfig(configFile), source);
}
