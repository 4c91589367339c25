import { readdirSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import type ts from "typescript";
import { CellError } from "../../base/mod.ts";
import { projectFolder } from "../editor_setup/mod.ts";
import { type FollowedImports, followImports, loadCompiler } from "../../schema/typescript/mod.ts";
import { resolveSourceFile } from "../../service/mod.ts";
import { displayPath } from "../../host/sys/mod.ts";
import { markedRootOf } from "../../host/file_trust/mod.ts";
import type { ExpandOptions } from "./expand_options.ts";
import { type ExpandLock, readLock } from "./lock_file.ts";
import { findTags, type TaggedType } from "./find_tags.ts";
import { plainText } from "./text_digest.ts";
import { isOwnSource, mayNeedExpanding, tagHints } from "./tag_prescan.ts";
import { orderTags, type TagOrder } from "./tag_order.ts";

/** The maximum number of folders that `cell expand` searches when no files are named. */
const FOLDERS_MAX = 10_000;

/** The sources, locks and tags that one command expands, as read after it locked the projects. */
export interface ExpandScope {
  compiler: typeof ts;
  /** The named files and their imports, by path. */
  sources: ReadonlyMap<string, { project: string; text: string }>;
  /** The lock file of each project. */
  locks: ReadonlyMap<string, ExpandLock>;
  /** The imports that were followed. Missing files may be outputs that a macro is about to write. */
  followed: FollowedImports;
  /** The command that expands the same files, for messages. */
  command: string;
  types: TaggedType[];
  order: TagOrder;
  warnings: string[];
}

/** The files and projects of one command. */
export interface FileSet extends Pick<ExpandScope, "compiler" | "followed"> {
  /** The project of each source. */
  projects: ReadonlyMap<string, string>;
  roots: string[];
}

/**
 * Follows the files' imports, and assigns each source to a project. A subfolder without a project marker belongs to the
 * importer's project, or to a `known` one.
 */
export async function fileSetOf(files: readonly string[], known: readonly string[]): Promise<FileSet> {
  const compiler = await loadCompiler();
  const followed = followImports(compiler, files);
  const outer = [...known, ...files.map(projectFolder)].sort((a, b) => a.length - b.length);
  const projects = new Map(
    [...followed.imports.keys()].filter(isOwnSource).sort().map((source) => [
      source,
      markedRootOf(source) ?? outer.find((root) => isBelow(source, root)) ?? projectFolder(source),
    ]),
  );
  return { compiler, followed, projects, roots: [...new Set([...known, ...projects.values()])] };
}

function isBelow(path: string, folder: string): boolean {
  return path.startsWith(folder + sep);
}

/** The files of a project that have or had tags. Hidden folders, packages and other projects are left out. */
export function taggedFilesIn(project: string): string[] {
  const files: string[] = [];
  const folders = [project];
  for (const folder of folders) {
    if (folders.length > FOLDERS_MAX) {
      throw new CellError(
        "INVALID_ARGUMENT",
        `${project} has more than ${FOLDERS_MAX} folders. Name the files to expand`,
      );
    }
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      if (entry.name.startsWith(".") || entry.name === "node_modules") continue;
      if (entry.isDirectory() && markedRootOf(path) !== path) folders.push(path);
      else if (entry.isFile() && isOwnSource(path) && mayNeedExpanding([path])) files.push(path);
    }
  }
  return files.sort();
}

/**
 * Reads the tags and the lock files. Throws INVALID_ARGUMENT for an invalid tag or a damaged lock file, unless the
 * options tolerate it.
 */
export function readScope(
  { compiler, followed, projects, roots }: FileSet,
  named: readonly string[],
  { force = false, isImplied = false }: ExpandOptions,
): ExpandScope {
  const textOf = (file: string) => plainText(followed.evidence.texts.get(file) ?? "");
  const sources = new Map([...projects].map(([file, project]) => [file, { project, text: textOf(file) }]));
  const parsed = new Map<string, ts.SourceFile>();
  const parse = (file: string): ts.SourceFile => {
    const options = {
      languageVersion: compiler.ScriptTarget.Latest,
      jsDocParsingMode: compiler.JSDocParsingMode.ParseNone,
    };
    const text = sources.get(file)?.text ?? "";
    return parsed.getOrInsertComputed(file, () => compiler.createSourceFile(file, text, options, true));
  };
  const found = [...sources].filter(([, { text }]) => tagHints(text).length > 0)
    .map(([file, { project }]) => ({ file, project, ...findTags(compiler, parse(file)) }));
  const types = found.flatMap(({ types }) => types);
  const outsideProject = types.find(({ file }) => !isBelow(file, projects.get(file)!));
  if (outsideProject !== undefined) {
    const folder = displayPath(dirname(outsideProject.file));
    throw new CellError(
      "INVALID_ARGUMENT",
      `expanding ${
        displayPath(outsideProject.file)
      }: other users can write to ${folder}. Move the file to a folder of your own`,
    );
  }
  const locks = new Map(roots.map((project) => [project, readLock(project, force)]));
  const warnings = found.flatMap(({ warnings }) => warnings);
  for (const { file, project, mistakes } of found) {
    const pins = locks.get(project)!.pins.filter((pin) => pin.file === relative(project, file));
    for (const { macro, error } of mistakes) {
      if (!isImplied || pins.some((pin) => pin.macro === macro)) throw error;
      warnings.push(`${error.message}. The tag does nothing`);
    }
  }
  const command = ["cell expand", ...named.map((file) => displayPath(resolveSourceFile(file)))].join(" ");
  const order = orderTags(compiler, types, followed.imports, parse);
  return { compiler, sources, locks, followed, command, types, order, warnings };
}
