import { orThrow } from "../../base/mod.ts";

/** Blanks of all widths that word processors and web pages put between words. */
const WIDE_BLANKS = /[\u00a0\u2000-\u200b\u202f\u3000]/g;
const CURLY_QUOTES = /[\u201c-\u201f]/g;
/** Matches a Markdown code fence, as pasted from a chat. */
const FENCE = /^[ \t]*```.*$/gm;

/**
 * Parses TOML leniently. Invalid text is tried again after fixing code fences, wide spaces, curly quotes and CR line
 * endings; line numbers are preserved. If that also fails, throws the error of the original text.
 */
export function parseToml(text: string): object {
  try {
    return Bun.TOML.parse(text);
  } catch (error) {
    const copied = text.replace(/\r\n?/g, "\n").replace(FENCE, "").replace(WIDE_BLANKS, " ").replace(CURLY_QUOTES, '"');
    return orThrow(() => Bun.TOML.parse(copied), () => error);
  }
}
