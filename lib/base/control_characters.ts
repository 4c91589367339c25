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

/** A colour or text style (SGR). `tput sgr0` resets the character set before it, and gcc and grep clear the line after it. */
const COLOR = new RegExp(String.raw`(?:\x1b\(B)?\x1b\[[\d;:]*m(?:\x1b\[K)?`, "g");

/** Removes a program's colours, which could hide text or imitate Cell's own lines. Keeps all other control codes. */
export function withoutColors(text: string): string {
  return text.replace(COLOR, "");
}
