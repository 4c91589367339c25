const ESCAPE = "\x1b";
/** Matches one key press. Arrow keys and keys such as Page Up send several characters. */
const KEY = new RegExp(`${ESCAPE}(?:\\[[0-9;]*[A-Za-z~]|O[A-Za-z])|[\\s\\S]`, "g");

/** Splits terminal input into key presses. An escape sequence is one key press. */
export function keysIn(text: string): string[] {
  return text.match(KEY) ?? [];
}
