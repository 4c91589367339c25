import { CONTROLS } from "../../base/mod.ts";

/** The quotes of bash and zsh in which text can stand; empty outside of all. */
export type ShellQuote = "" | "'" | '"' | "$'";

/** Controls; what a shell, its history and its patterns give no meaning to anywhere in a word; any other character. */
const PARTS = new RegExp(`([${CONTROLS}]+)|((?:[\\w%+=:,./@-]|[^\\0-\\x7f${CONTROLS}])+)|[^]`, "gu");

/**
 * Text as bash and zsh read it back where `quote` is open, and stays open. Control characters become escapes of their bytes,
 * which mean the same in every locale.
 */
export function shellText(text: string, quote: ShellQuote = ""): string {
  return text.replace(PARTS, (part, controls?: string, plain?: string) => {
    if (controls !== undefined) return quote === "$'" ? escapes(controls) : `${quote}$'${escapes(controls)}'${quote}`;
    return plain ?? special(part, quote);
  });
}

function escapes(controls: string): string {
  return [...Buffer.from(controls)].map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");
}

function special(character: string, quote: ShellQuote): string {
  switch (quote) {
    case "":
      return `\\${character}`;
    case "'":
      return character === "'" ? `'\\''` : character;
    case '"':
      // Between double quotes a backslash does not keep the history from expanding "!", and stays.
      return character === "!" ? `"\\!"` : /[$`"\\]/.test(character) ? `\\${character}` : character;
    case "$'":
      return character === "'" ? "\\x27" : character === "\\" ? "\\\\" : character;
  }
}
