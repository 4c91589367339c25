/**
 * The characters that a terminal obeys instead of showing them, for brackets in a regular expression with the flag `u`:
 * control characters, and the embeddings, overrides and isolates that reorder text (UAX #9). The direction marks of single
 * characters, which Arabic and Hebrew need, are none of them.
 */
export const CONTROLS = "\\p{Cc}\\u202a-\\u202e\\u2066-\\u2069";

/** How JSON writes a control character: `\u001b`. */
export function escapeControl(control: string): string {
  return `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
