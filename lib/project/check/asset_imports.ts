import { basename } from "node:path";
import { scanImports } from "../../service/mod.ts";

/** Import types whose default export is text: the content of a file, or the path of its copy. */
const TEXTS: ReadonlySet<string> = new Set(["text", "file"]);

/**
 * The files that sources, and what they import by relative paths, import with a `type`: the type of the default export by
 * file name. A type checker knows no such file. One that is not there is left out, so that the checker reports it.
 */
export function importedFiles(sources: readonly string[]): Map<string, "string" | "any"> {
  const types = sources.flatMap((source) => [...scanImports(source).types]);
  return new Map(types.map(([path, type]) => [basename(path), TEXTS.has(type) ? "string" : "any"]));
}
