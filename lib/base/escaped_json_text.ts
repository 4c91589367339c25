import { CONTROLS, escapeControl } from "./control_characters.ts";

/** `JSON.stringify` escapes only controls up to U+001F; the new lines that are left are its own. */
const UNESCAPED = new RegExp(`(?!\\n)[${CONTROLS}]`, "gu");

/**
 * The JSON text of a value, with every control character escaped: any reader gets the same value, and a terminal that shows
 * the text is not steered by it.
 */
export function jsonText(value: unknown, indent?: number): string {
  return JSON.stringify(value, undefined, indent).replace(UNESCAPED, escapeControl);
}
