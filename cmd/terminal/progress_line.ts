import { say, writeStderr } from "./stderr.ts";
import { hasCursor, isTerminal, STDERR } from "./tty.ts";
import { cutToWidth, withStyles } from "./escape_controls.ts";

const CLEAR_LINE = "\r\x1b[K";

/**
 * What is going on, on stderr: one line that is written over on a terminal, a line for everything new elsewhere, so that
 * the log of a script tells what happened.
 */
export class ProgressLine {
  readonly #rewrites = isTerminal(STDERR) && process.stderr.isTTY && hasCursor();
  readonly #said = new Set<string>();
  #shown = "";

  /** Shows what is going on now, in the place of what was shown before. A log gets one line for the same `key`. */
  update(text: string, key = text): void {
    if (text === this.#shown) return;
    this.#shown = text;
    if (!this.#rewrites) {
      if (!this.#said.has(key)) say(text);
      this.#said.add(key);
      return;
    }
    // A line that wraps could not be written over.
    writeStderr(CLEAR_LINE + withStyles(cutToWidth(text, (process.stderr.columns || 80) - 1)));
  }

  /** Leaves the terminal as if there had been no progress, for what is said next. */
  clear(): void {
    if (this.#rewrites && this.#shown !== "") writeStderr(CLEAR_LINE);
    this.#shown = "";
  }
}
