import { readFileSync } from "node:fs";
import { orElse } from "../../base/mod.ts";

/** Matches the names of JavaScript and TypeScript files. */
export const SCRIPT_NAME = /\.[cm]?[jt]sx?$/;

/** Patterns of code that depends on the files around it, each with the reason. */
const SIGNS: readonly (readonly [sign: RegExp, reason: string])[] = [
  [/\bnew\s+(?:\w+\.)?Worker\s*\(/, "starts a worker"],
  [/\bimport\.meta\.(?:dir|dirname|file|filename|path|url)\b|\b__(?:dirname|filename)\b/, "looks for its own files"],
  [/\b(?:require|import\.meta)\.resolve|\bcreateRequire\b|\bprocess\.dlopen\b/, "looks for modules by their path"],
  [
    /(?<![\w$.])(?<!function\s+)(?:module\.)?(?:require|import)\s*\((?!\s*(?:"[^"\n]*"|'[^'\n]*'|`[^`$]*`)?\s*[,)])/,
    "imports by computed names",
  ],
];
/**
 * Matches code imported with `type: "file"`, which is run by its path and has its own imports. Transpiled code hides
 * this.
 */
const CODE_AS_FILE = /\.[cm]?[jt]sx?["']\s*with\s*\{\s*type\s*:\s*["']file["']/;

/**
 * Returns why a file would not work in a bundle, such as "starts a worker", or undefined. This is a text scan, and a
 * false positive only makes the package larger.
 */
export function locationDependence(file: string): string | undefined {
  if (file.endsWith(".node")) return "is native code";
  if (!SCRIPT_NAME.test(file)) return undefined;
  const text = readFileSync(file, "utf8");
  if (CODE_AS_FILE.test(text)) return "imports code as a file";
  if (!SIGNS.some(([sign]) => sign.test(text))) return undefined;
  const code = withoutComments(text, file);
  return SIGNS.find(([sign]) => sign.test(code))?.[1];
}

/** Strips the comments from code. Returns the text unchanged if it cannot be parsed. */
function withoutComments(text: string, file: string): string {
  const loader = /\.[cm]?ts$/.test(file) ? "ts" : "tsx";
  // Looking at a file must not run its macros.
  const options = { loader, deadCodeElimination: false, trimUnusedImports: false, macro: false as never } as const;
  return orElse(() => new Bun.Transpiler(options).transformSync(text), text);
}
