import { CONTROLS } from "./control_characters.ts";

/** A kind of quote of bash and zsh, or "" for unquoted text. */
export type ShellQuote = "" | "'" | '"' | "$'";

/** Matches, in order: control characters; characters that are safe anywhere in a shell word; any other character. */
const PARTS = new RegExp(`([${CONTROLS}]+)|((?:[\\w%+=:,./@-]|[^\\0-\\x7f${CONTROLS}])+)|[^]`, "gu");

/**
 * Escapes text for bash and zsh inside an open `quote`, which stays open. Control characters become byte escapes, which
 * mean the same in every locale. Every path in a command that a message offers goes through this function.
 *
 * With "sh" it returns a whole word for a script of any POSIX shell. Those lack byte escapes, so control characters stay.
 */
export function shellText(text: string, quote: ShellQuote | "sh" = ""): string {
  if (quote === "sh") return /^[\w%+=:,./@-]+$/.test(text) ? text : `'${text.replaceAll("'", special("'", "'"))}'`;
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
      // Close the double quotes around "!". Inside them, escaping it against history expansion would leave the
      // backslash in the text.
      return character === "!" ? `"\\!"` : /[$`"\\]/.test(character) ? `\\${character}` : character;
    case "$'":
      return character === "'" ? "\\x27" : character === "\\" ? "\\\\" : character;
  }
}
