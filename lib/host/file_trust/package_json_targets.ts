import { readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { CellError, MIB, orElse } from "../../base/mod.ts";

const TEXT_BYTES_MAX = MIB;
const TEXTS = /"(?:[^"\\]|\\.)*"/g;

/**
 * Returns the path prefixes to which an untrusted package.json can map imports (`exports`, `imports`), except files
 * that belong to `users`. Every string that could be a path is treated as one, so the result is safe whatever syntax
 * the runtime accepts. Throws PERMISSION_DENIED if the file is too large.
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
