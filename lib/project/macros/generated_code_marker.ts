import { existsSync } from "node:fs";
import { readPlainText } from "./text_digest.ts";

const CODE_ENDING = /\.[cm]?[jt]sx?$/i;
const ENDINGS = [".ts", ".tsx", ".mts", ".cts", ".js", ".jsx", ".mjs", ".cjs"];
const HASHBANG = /^#![^\n]*\n?/;
/**
 * The first line of generated code. A lock file could claim any file, so the file itself has to show that it is
 * generated.
 */
const MARK = "// Written by `cell expand`. Do not edit it.\n";

/** Returns the text to write for a macro's output file. TypeScript and JavaScript get the generated-code marker. */
export function markedText(path: string, text: string): string {
  if (!CODE_ENDING.test(path)) return text;
  // Strip any byte order mark, because a hashbang works only at the very start of a file.
  const code = text.replace(/^\uFEFF/, "");
  const [hashbang] = HASHBANG.exec(code) ?? [""];
  return hashbang.replace(/[^\n]$/, "$&\n") + MARK + code.slice(hashbang.length);
}

/**
 * Whether a file is TypeScript or JavaScript without the generated-code marker. `text` must be normalized by
 * `plainText`.
 */
export function isSource(path: string, text: string): boolean {
  return CODE_ENDING.test(path) && !text.replace(HASHBANG, "").startsWith(MARK);
}

/** Returns an existing source file that a new file at `path` could shadow in import resolution. */
export function hiddenSource(path: string): string | undefined {
  const stem = path.replace(CODE_ENDING, "");
  const folder = stem.replace(/\.json$/, "");
  return ENDINGS.flatMap((ending) => [stem + ending, `${folder}/index${ending}`])
    .find((other) => existsSync(other) && isSource(other, readPlainText(other) ?? ""));
}
