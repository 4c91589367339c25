/** Reads enough of a shell's syntax to put a value into a script without the shell interpreting it. */

/** Matches the words before a shell's script. */
const SHELL_CALL = /(?:^|[ /])(?:ba|da|a|z)?sh(?: -[\w-]+| pipefail)* -[a-z]*c[a-z]*(?: -[a-z-]+)*$/;
/** Matches the syntax that has other rules for quotes: here-documents, substitutions, comments and escapes. */
const OTHER_QUOTING = /<<|\$[('"]|`|#.*['"]|[\\$]$/;
/** Matches a script up to its first quote that is not closed. */
const CLOSED_PART = /^(?:[^\\'"]|\\.|'[^']*'|"(?:[^\\"]|\\.)*")*/s;

/** Whether a shell runs the word after these words of a command as its script. */
export function isShellCall(words: readonly string[]): boolean {
  return SHELL_CALL.test(words.join(" "));
}

/** Whether quotes have their usual meaning at the end of the beginning of a script. */
export function hasUsualQuoting(script: string): boolean {
  return !OTHER_QUOTING.test(script);
}

/** Returns the quote that the beginning of a script leaves open; empty if there is none. */
export function openQuoteOf(script: string): string {
  return script.replace(CLOSED_PART, "").charAt(0);
}
