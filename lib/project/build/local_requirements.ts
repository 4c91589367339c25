/**
 * Makes an install copy the current code of the folders among its requirements. An editable install would only point to a
 * folder of this machine, which no node has.
 */
import { existsSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { textIfReadable } from "../../host/sys/mod.ts";
import type { Command } from "./target_commands.ts";

const EDITABLE = /^[ \t]*(?:-e|--editable)[= \t]*(?:"(.+?)"|'(.+?)'|(\S+))/gm;
/** Matches an option whose path is relative to its file. The paths of packages are relative to the working folder. */
const PATH_OPTION = /^[ \t]*(-[rcf]|--requirement|--constraint|--find-links)[= \t]*(?:"(.+?)"|'(.+?)'|(\S+))/gm;
/** Matches a folder or file of this machine in a file of requirements, a `pyproject.toml` or a `pylock.toml`. */
const LOCAL = /^[ \t]*[./]|^[\w-]+\/|@ *[./]|(?<!\+)\bfile:|^directory = /m;

/** Returns the text of a file of requirements, with ordinary requirements in place of the editable ones. */
export function ordinaryRequirements(text: string): string {
  return text.replace(EDITABLE, (_, double?: string, single?: string, bare?: string) => {
    const location = (double ?? single ?? bare)!;
    // A folder's bare name would be looked up in the index.
    return /^(?:[./$]|[\w+]+:)/.test(location) ? location : `./${location}`;
  });
}

/** Returns an install whose files of requirements, if they have editable ones, are replaced by copies in `scratch`. */
export function copyingFolders(command: Command, installer: "pip" | "uv", folder: string, scratch: string): Command {
  let hasLocal = false;
  const replacements = new Map<string, string>();
  const replacementOf = (path: string): string => {
    if (replacements.has(path)) return replacements.get(path)!;
    const copy = join(scratch, `requirements-${replacements.size}.txt`);
    replacements.set(path, path);
    const original = textIfReadable(path) ?? "";
    const ordinary = ordinaryRequirements(original);
    hasLocal ||= LOCAL.test(ordinary);
    let isChanged = ordinary !== original;
    const text = ordinary.replace(PATH_OPTION, (line, option: string, double, single, bare) => {
      const named = resolve(dirname(path), double ?? single ?? bare);
      if (!existsSync(named)) return line;
      const used = /^--?r/.test(option) ? replacementOf(named) : named;
      isChanged ||= used !== named;
      // uv reads no quotes here, and pip no spaces without them. Both read a URL.
      return `${option} ${/\s/.test(used) ? Bun.pathToFileURL(used) : used}`;
    });
    if (!isChanged) return path;
    writeFileSync(copy, text);
    replacements.set(path, copy);
    return copy;
  };
  const words = command.map((word, index) => {
    if (!/^(?:-r|--requirements?)$/.test(command[index - 1] ?? "")) return word;
    const path = resolve(folder, word);
    return replacementOf(path) === path ? word : replacementOf(path);
  });
  // uv would reuse its last wheel of a folder until the folder's `pyproject.toml` changes.
  return hasLocal && installer === "uv" ? [...words, "--reinstall"] : words;
}
