import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { editDistance } from "../base/mod.ts";
import { ourImports } from "../service/mod.ts";
import { foldersAbove, realPath } from "../trust/mod.ts";
import { aliasedImports } from "./aliased_imports.ts";
import { JOURNAL_FILE, LOCK_FILE, readPlainText } from "./generated_text.ts";

/** A tag of a comment with a word behind it. A bare `@expand` is TypeDoc's. */
const TAG = /(?<=[\s*])@([A-Za-z]{4,9}):?[ \t]+(?!\*\/)([^\s@]\S*)/g;
const SOURCE = /(?<!\.d)\.[cm]?tsx?$/;
const SLIPS_MAX = 2;
/** Tags of other tools that are near ours. */
const OTHER_TAGS = new Set(["extend", "extends", "export", "expose", "expect"]);

/** A place that looks like a tag, or like a misspelt one. */
export interface TagHint {
  offset: number;
  /** Without the `@`. */
  word: string;
}

/** Whether a path names a TypeScript file that may have tags. */
export function isOwnSource(path: string): boolean {
  return SOURCE.test(path) && !path.includes("/node_modules/");
}

/** A file and the project's TypeScript files that it imports, without links in their paths. */
export function sourcesOf(file: string): string[] {
  const entries = new Set([realPath(file)]);
  const importsOf = aliasedImports(file);
  const sources = new Set<string>();
  for (const entry of entries) {
    if (sources.has(entry)) continue;
    for (const source of [...ourImports(entry).files].map(realPath).filter(isOwnSource)) {
      if (sources.has(source)) continue;
      sources.add(source);
      for (const path of importsOf(source).map(realPath).filter(isOwnSource)) entries.add(path);
    }
  }
  return [...sources];
}

/** The places of a text that may be tags. Only the compiler can tell a comment from a string. */
export function tagHints(text: string): TagHint[] {
  return [...text.matchAll(TAG)]
    .filter(([, word = "", next = ""]) => word === "expand" || next.includes(".") && isMisspelt(word.toLowerCase()))
    .map(({ index, 1: word = "" }) => ({ offset: index, word }));
}

function isMisspelt(word: string): boolean {
  return !OTHER_TAGS.has(word) && editDistance(word, "expand") <= SLIPS_MAX;
}

/** Whether one of the sources may have a tag, or had one when its project was last expanded. */
export function mayNeedExpanding(sources: readonly string[]): boolean {
  if (sources.some((path) => tagHints(readPlainText(path) ?? "").length > 0)) return true;
  return [...new Set(sources.flatMap(foldersAbove))].some((folder) => {
    if (!existsSync(join(folder, LOCK_FILE))) return existsSync(join(folder, JOURNAL_FILE));
    const lock = readPlainText(join(folder, LOCK_FILE)) ?? "";
    return sources.some((path) => lock.includes(`"file":${JSON.stringify(relative(folder, path))}`));
  });
}
