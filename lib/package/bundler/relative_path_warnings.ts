import { existsSync, readFileSync } from "node:fs";
import { dirname, join, normalize, relative } from "node:path";
import { SCRIPT_NAME } from "./location_dependence.ts";

/**
 * Patterns of code that reads a path relative to the working directory. The first group captures the path or its
 * prefix.
 */
const READS = [
  /(?:\b(?:readFile|readdir|createReadStream|sendFile|fork)(?:Sync)?|\bBun\.file|\.static)\s*\(\s*["'`]([^"'`$/\n][^"'`$\n]*)/g,
  /\b(?:join|resolve)\s*\(\s*process\.cwd\(\)\s*,\s*["'`]\/?([^"'`$\n]+)/g,
  /\bprocess\.cwd\(\)(?:\s*\+\s*["'`]|\})\/([^"'`$\n]+)/g,
  /(?:\bpath\.|\(\s*)resolve\s*\(\s*["'`]([^"'`$/\n][^"'`$\n]*)/g,
  /\.set\(\s*["']views["']\s*,\s*["']([^"'/\n][^"'\n]*)/g,
];
/** Matches code that renders Express views, which are read from `views` unless another folder is set. */
const RENDERS = /["']view engine["']|\b(?:res|response)\.render\(/;
const SETS_VIEWS = /\.set\(\s*["']views["']/;

/**
 * Warns of code that reads files beside the source by a relative path, since a deployed service has another working
 * directory. `shown` lists the files that will be available there. This is a text scan only.
 */
export function workingPathWarnings(source: string, files: readonly string[], shown: readonly string[]): string[] {
  const texts = files.filter((file) => SCRIPT_NAME.test(file)).map((file) =>
    [file, readFileSync(file, "utf8")] as const
  );
  const setsViews = texts.some(([, text]) => SETS_VIEWS.test(text));
  return texts.flatMap(([file, text]) => {
    const reads = READS.flatMap((read) => [...text.matchAll(read)]).map((match) => [match.index, match[1]!] as const);
    if (!setsViews && RENDERS.test(text)) reads.push([text.search(RENDERS), "views"]);
    return reads.flatMap(([offset, written]) => {
      const path = normalize(written);
      const found = [dirname(source), process.cwd()].map((folder) => join(folder, path)).find(existsSync);
      const isShown = shown.some((name) => `${name}/`.startsWith(join(path, "/")));
      if (found === undefined || path.startsWith(".") || isShown) return [];
      const line = text.slice(0, offset).split("\n").length;
      return `${file}:${line}: ${path} is not in the working directory of a deployed service. To pack it, write ` +
        `into cell.toml: [cell] files = [${JSON.stringify(relative(dirname(source), found))}]`;
    });
  });
}
