import { existsSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { orElse } from "../../base/mod.ts";

/** The path of the file `name` in a folder, in any letter case. The exact spelling wins, and is also returned if no file exists. */
export function findTomlFile(folder: string, name: string): string {
  const path = join(folder, name);
  return existsSync(path) ? path : spellingsOf(folder, name)[0] ?? path;
}

/**
 * Returns a warning for each ignored file in `folder` whose name differs from `name` only in letter case or by a `.txt`
 * suffix.
 */
export function unreadTomlFiles(folder: string, name: string): string[] {
  const paths = spellingsOf(folder, name, `${name}.txt`);
  const read = paths.find((path) => basename(path) === name) ?? paths.find((path) => !/txt$/i.test(path));
  const why = read === undefined ? `. Rename it to ${name}` : `, because ${read} is`;
  return paths.filter((path) => path !== read).map((path) => `${path} is not read${why}`);
}

function spellingsOf(folder: string, ...names: string[]): string[] {
  const found = orElse(() => readdirSync(folder), []).filter((name) => names.includes(name.toLowerCase()));
  return found.sort().map((name) => join(folder, name));
}
