import { existsSync } from "node:fs";
import { isBuiltin } from "node:module";
import { join, relative } from "node:path";
import { editDistance } from "../../base/mod.ts";
import { configFileOf } from "../../schema/typescript/mod.ts";
import { scanImports } from "../../service/mod.ts";
import { foldersAbove, projectRootOf, realPath } from "../../host/file_trust/mod.ts";
import { LOCK_FILE, readPlainText } from "./text_digest.ts";

/**
 * Matches a comment tag that is followed by a dotted name or by one last word. Other tags are prose, or TypeDoc's
 * `@expand`.
 */
const TAG =
  /(?<=[\s*])@([A-Za-z]{4,9}):?[ \t]+(?:([^\s@"'=]+\.[\p{ID_Start}_$][\p{ID_Continue}$]*)(?=\s|\*\/|$)|[\w-]+(?=[ \t]*(?:\n|@|\*\/)))/gu;
const SOURCE = /(?<!\.d)\.[cm]?tsx?$/;
const TYPOS_MAX = 2;
/** Tags of other tools that look like misspellings of `expand`. */
const OTHER_TAGS = new Set(["extend", "extends", "export", "expose", "expect"]);
/** Matches the tsconfig.json settings that may define import aliases. */
const ALIASING = /^(?![ \t]*\/\/).*"(?:paths|baseUrl|extends)"/m;

/** A piece of text that looks like an `@expand` tag, or like a misspelt one. */
export interface TagHint {
  offset: number;
  /** The tag's name, without the `@`. */
  word: string;
  /** The `SERVICE.MACRO` after the tag, or undefined if only a plain word follows. */
  macro: string | undefined;
}

/** Whether a path names a TypeScript file that may have tags. */
export function isOwnSource(path: string): boolean {
  return SOURCE.test(path) && !path.includes("/node_modules/");
}

/** Finds possible tags by a text scan. Some may be inside strings, which only the compiler can rule out. */
export function tagHints(text: string): TagHint[] {
  return [...text.matchAll(TAG)].map(({ index, 1: word = "", 2: macro }) => ({ offset: index, word, macro }))
    .filter(({ word, macro }) => word === "expand" || macro !== undefined && isMisspelt(word.toLowerCase()));
}

function isMisspelt(word: string): boolean {
  return !OTHER_TAGS.has(word) && editDistance(word, "expand") <= TYPOS_MAX;
}

/** Whether one of the sources may have a tag, or had one when its project was last expanded. */
export function mayNeedExpanding(sources: readonly string[]): boolean {
  if (sources.some((path) => tagHints(readPlainText(path) ?? "").length > 0)) return true;
  return [...new Set(sources.flatMap(foldersAbove))].some((folder) => {
    const path = join(folder, LOCK_FILE);
    if (!existsSync(path) || !sources.some((source) => projectRootOf(source) === folder)) return false;
    const lock = readPlainText(path) ?? "";
    return sources.some((source) => lock.includes(`"file":${JSON.stringify(relative(folder, source))}`));
  });
}

/**
 * Whether a text scan proves that a file and its imports have no tags. False if only the compiler can follow an import.
 */
export function isPlainlyUntagged(file: string): boolean {
  const { files, missing, names } = scanImports(realPath(file));
  return missing.size === 0 && !mayNeedExpanding([...files].map(realPath).filter(isOwnSource)) &&
    !mayNameOwnFiles(file, [...names].filter((name) => !isBuiltin(name) && !/^(?:bun|cell)(?:$|[:/])/.test(name)));
}

function mayNameOwnFiles(file: string, names: readonly string[]): boolean {
  if (names.length === 0) return false;
  const configFile = configFileOf(file);
  const hasAliases = configFile !== undefined && ALIASING.test(readPlainText(configFile) ?? "");
  const folders = foldersAbove(file);
  return names.some((name) => {
    if (/^[./]/.test(name)) return true;
    const packageName = name.split("/", name.startsWith("@") ? 2 : 1).join("/");
    const installed = folders.map((folder) => join(folder, "node_modules", packageName)).find(existsSync);
    // A package whose real path is outside node_modules counts as the user's own code, because a workspace installs its
    // packages as symlinks.
    return installed === undefined
      ? hasAliases || name.startsWith("#")
      : !realPath(installed).includes("/node_modules/");
  });
}
