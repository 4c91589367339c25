import { CONTROLS, escapeControl } from "./control_characters.ts";

/**
 * Matches the control characters that `JSON.stringify` leaves unescaped (it escapes only up to U+001F), except the
 * newlines of its indentation.
 */
const UNESCAPED = new RegExp(`(?!\\n)[${CONTROLS}]`, "gu");

/** Returns a value as JSON with every control character escaped, so that the text is safe to print on a terminal. */
export function jsonText(value: unknown, indent?: number): string {
  return JSON.stringify(value, undefined, indent).replace(UNESCAPED, escapeControl);
}
