import { readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { CellError, MIB, orElse } from "../../base/mod.ts";

const TEXT_BYTES_MAX = MIB;
const TEXTS = /"(?:[^"\\]|\\.)*"/g;

/**
 * The files to which a package.json of other users gives names (`exports`, `imports`), as beginnings of paths, without those
 * that belong to `users`. Each text that may be a path is taken for one: that is right whatever syntax the runtime puts up
 * with. Throws PERMISSION_DENIED when the file is too long to tell.
 */
export function packageJsonTargets(packageFile: string, users: ReadonlySet<number>): string[] {
  if (statSync(packageFile).size > TEXT_BYTES_MAX) {
    throw new CellError(
      "PERMISSION_DENIED",
      `reading ${packageFile}, which other users can write: expected at most ${TEXT_BYTES_MAX} bytes. ` +
        "Move the source to a folder of your own.",
    );
  }
  const folder = dirname(packageFile);
  const texts = readFileSync(packageFile, "utf8").match(TEXTS) ?? [];
  const paths = [...new Set(texts.map(parse))].filter((text) => text.startsWith("./"));
  return paths.map((text) => join(folder, text.split("*", 1)[0]!)).filter((path) => !belongsTo(path, users));
}

function belongsTo(path: string, users: ReadonlySet<number>): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats !== undefined && stats.isFile() && users.has(stats.uid);
}

function parse(text: string): string {
  return orElse(() => JSON.parse(text), "");
}
