/** The curly quotes that word processors and phones substitute for " and ', each with its possible closing quotes. */
const CLOSING: { readonly [opening: string]: string } = {
  "\u201c": "\u201d",
  "\u201e": "\u201c\u201d",
  "\u2018": "\u2019",
  "\u201a": "\u2018\u2019",
};

/**
 * Splits a text into a leading value in curly quotes and the rest. Returns undefined without such quotes. The first
 * closing quote ends the value, as with other quotes.
 */
export function inCurlyQuotes(text: string): { value: string; rest: string } | undefined {
  const closing = CLOSING[text[0] ?? ""];
  const end = closing === undefined ? -1 : text.slice(1).search(new RegExp(`[${closing}]`)) + 1;
  return end < 1 ? undefined : { value: text.slice(1, end), rest: text.slice(end + 1) };
}

/** Returns the warning that a variable's curly quotes were treated as quotes. */
export function curlyQuotesTaken(place: string, name: string): string {
  return `${place}: the curly quotes around ${name} are taken for quotes. To keep them, write '...' around them in a file`;
}
