/**
 * The characters that a terminal interprets instead of printing: control characters, and the bidirectional embeddings,
 * overrides and isolates (UAX #9). The direction marks that Arabic and Hebrew need are not included. Use it inside a
 * character class of a regular expression with the flag `u`.
 */
export const CONTROLS = "\\p{Cc}\\u202a-\\u202e\\u2066-\\u2069";

/** Returns the JSON escape of a control character, such as `\u001b`. */
export function escapeControl(control: string): string {
  return `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
