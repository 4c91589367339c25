import type { ShellQuote } from "../../../lib/base/mod.ts";

/** Matches quoted text up to the closing quote. `$'` and `"` allow backslash escapes. */
const INSIDE: Record<Exclude<ShellQuote, "">, RegExp> = {
  "'": /[^']*/y,
  '"': /(?:[^"\\]|\\[^]?)*/y,
  "$'": /(?:[^'\\]|\\[^]?)*/y,
};
const OPENING = /\$?["']/y;
const ESCAPES: Record<string, string> = { n: "\n", t: "\t", r: "\r", a: "\x07", b: "\b", e: "\x1b", f: "\f", v: "\v" };

/** A command line up to the cursor, as bash reads it. */
export interface TypedLine {
  /** The unquoted words, as the program would receive them. The last one is being typed and may be empty. */
  words: string[];
  /** The length of the last word's prefix that bash keeps. Bash replaces the rest. */
  kept: number;
  /** The quote that is open at the cursor. Bash replaces the text after it. */
  quote: ShellQuote;
}

/**
 * Parses a line whose last word bash is completing. `breaks` is COMP_WORDBREAKS: in a word without an open quote, bash
 * replaces the text after the last unquoted break character.
 */
export function readTypedLine(line: string, breaks = ""): TypedLine {
  const words: string[] = [];
  let word: string | undefined;
  let kept = 0;
  for (let index = 0; index < line.length;) {
    const opening = matchAt(OPENING, line, index);
    const character = line[index]!;
    if (opening !== "") {
      const quote = (opening === '$"' ? '"' : opening) as Exclude<ShellQuote, "">;
      const start = index + opening.length;
      const inside = matchAt(INSIDE[quote], line, start);
      index = start + inside.length + 1;
      if (index > line.length) {
        return { words: [...words, (word ?? "") + unquoted(inside, quote)], kept: word?.length ?? 0, quote };
      }
      word = (word ?? "") + unquoted(inside, quote);
    } else if (character === "\\") {
      word = (word ?? "") + (line[index + 1] ?? "");
      index += 2;
    } else if (" \t\n".includes(character)) {
      if (word !== undefined) words.push(word);
      word = undefined;
      kept = 0;
      index++;
    } else {
      word = (word ?? "") + character;
      if (breaks.includes(character)) kept = word.length;
      index++;
    }
  }
  return { words: [...words, word ?? ""], kept, quote: "" };
}

function matchAt(pattern: RegExp, text: string, index: number): string {
  pattern.lastIndex = index;
  return pattern.exec(text)?.[0] ?? "";
}

function unquoted(text: string, quote: Exclude<ShellQuote, "">): string {
  if (quote === "'") return text;
  if (quote === '"') {
    return text.replace(/\\([$`"\\]|\n|$)/g, (_, escaped: string) => (escaped === "\n" ? "" : escaped));
  }
  // Drop an incomplete escape sequence at the end of the text. If several completions match, bash inserts their common
  // prefix, which may end in the middle of one.
  return text.replace(
    /((?:\\x[\da-fA-F]{2})+)|\\x[\da-fA-F]?$|\\([^]?)/g,
    (_, bytes?: string, escaped = "") =>
      bytes === undefined
        ? ESCAPES[escaped] ?? escaped
        : new TextDecoder().decode(Uint8Array.fromHex(bytes.replaceAll("\\x", "")), { stream: true }),
  );
}
