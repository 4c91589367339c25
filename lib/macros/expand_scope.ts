import { existsSync, readdirSync } from "node:fs";
import { dirname, join, sep } from "node:path";
import type ts from "typescript";
import { CellError } from "../base/mod.ts";
import { projectFolder } from "../project/mod.ts";
import { loadCompiler } from "../schema/typescript/mod.ts";
import { ourImports } from "../service/mod.ts";
import { type ExpandLock, readLock } from "./expand_lock.ts";
import { shownPath } from "./expand_report.ts";
import { findTags, type TaggedType } from "./expand_tags.ts";
import { readPlainText } from "./generated_text.ts";
import { isOwnSource, mayNeedExpanding, sourcesOf, tagHints } from "./tag_hints.ts";
import { orderTags, type TagOrder } from "./tag_order.ts";

/** `cell expand` without files looks through no more folders than these. */
const FOLDERS_MAX = 10_000;

/** Everything that one command expands, as it was when the command's turn began. */
export interface ExpandScope {
  compiler: typeof ts;
  /** The named files and their imports, by path. */
  sources: ReadonlyMap<string, { project: string; text: string }>;
  /** By project. */
  locks: ReadonlyMap<string, ExpandLock>;
  /** The places of imported files that are not there. A macro may be about to write them. */
  missingImports: string[];
  types: TaggedType[];
  order: TagOrder;
  warnings: string[];
}

/** The project of each file and of its imports. A subfolder without a mark of its own belongs to the importer's project, or to a `known` one. */
export function projectsOf(files: readonly string[], known: readonly string[]): Map<string, string> {
  const roots = [...known, ...files.map(projectFolder)].sort((a, b) => a.length - b.length);
  return new Map(
    [...new Set(files.flatMap(sourcesOf))].sort().map((source) => {
      const own = projectFolder(source);
      return [source, isMarked(own) ? own : roots.find((root) => isBelow(source, root)) ?? own];
    }),
  );
}

function isMarked(folder: string): boolean {
  return ["tsconfig.json", "package.json", join(".cell", "types")].some((mark) => existsSync(join(folder, mark)));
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
      if (entry.isDirectory() && !isMarked(path)) folders.push(path);
      else if (entry.isFile() && isOwnSource(path) && mayNeedExpanding([path])) files.push(path);
    }
  }
  return files.sort();
}

/** Reads the sources, their tags and the locks. Throws INVALID_ARGUMENT for a wrong tag, and for a damaged lock unless `force`. */
export async function readScope(
  projects: ReadonlyMap<string, string>,
  roots: readonly string[],
  force: boolean,
): Promise<ExpandScope> {
  const compiler = await loadCompiler();
  const sources = new Map([...projects].map(([file, project]) => [file, { project, text: readPlainText(file) ?? "" }]));
  const parsed = new Map<string, ts.SourceFile>();
  const parse = (file: string): ts.SourceFile => {
    const options = {
      languageVersion: compiler.ScriptTarget.Latest,
      jsDocParsingMode: compiler.JSDocParsingMode.ParseNone,
    };
    if (!parsed.has(file)) {
      parsed.set(file, compiler.createSourceFile(file, sources.get(file)?.text ?? "", options, true));
    }
    return parsed.get(file)!;
  };
  const found = [...sources].filter(([, { text }]) => tagHints(text).length > 0)
    .map(([file]) => findTags(compiler, parse(file)));
  const types = found.flatMap(({ types }) => types);
  const homeless = types.find(({ file }) => !isBelow(file, projects.get(file)!));
  if (homeless !== undefined) {
    const folder = shownPath(dirname(homeless.file));
    throw new CellError(
      "INVALID_ARGUMENT",
      `expanding ${
        shownPath(homeless.file)
      }: other users can write to ${folder}. Move the file to a folder of your own`,
    );
  }
  const locks = new Map(roots.map((project) => [project, readLock(project, force)]));
  const tagged = new Set(types.map(({ file }) => file));
  const missingImports = [...tagged].flatMap((file) => [...ourImports(file).missing]).filter(isOwnSource);
  const warnings = found.flatMap(({ warnings }) => warnings);
  return { compiler, sources, locks, missingImports, types, order: orderTags(compiler, types, parse), warnings };
}
