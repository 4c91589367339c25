import { resolve } from "node:path";
import { CellError } from "../../base/mod.ts";
import { type Hook } from "../config/mod.ts";
import { isInside, kindOf } from "./file_patterns.ts";

/**
 * Matches the arguments that name source files. Other arguments may name the developer's own database, which must not
 * be packed.
 */
const SOURCE_NAME = /\.(?:[cm]?[jt]s|py|rb|php|sh|sql)$/;

/**
 * Returns the absolute paths of the files that a hook's command names. If the command's first word is a
 * relative path, that file is `script` if it is TypeScript or JavaScript, and otherwise belongs to `others`, as
 * `./migrate.sh` does. `others` also has the source files among the arguments. Throws INVALID_ARGUMENT if the first
 * word names a missing file.
 */
export function hookFiles(folder: string, hook: Hook): { script?: string; others: string[] } {
  const { key, command: [word = "", ...args], script } = hook;
  const first = resolve(folder, word);
  const isOwn = script !== undefined || /^[^/{].*\//.test(word);
  if (isOwn && kindOf(first) !== "file") {
    throw new CellError("INVALID_ARGUMENT", `[cell] ${key}: there is no file ${first}`);
  }
  const sources = args.filter((arg) => SOURCE_NAME.test(arg)).map((arg) => resolve(folder, arg))
    .filter((path) => isInside(path, folder) && kindOf(path) === "file");
  return script === undefined ? { others: isOwn ? [first, ...sources] : sources } : { script: first, others: sources };
}
