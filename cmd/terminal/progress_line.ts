import { say, setFooter } from "./stderr.ts";
import { hasCursor, isTerminal, STDERR } from "./tty.ts";
import { cutToWidth, withStyles } from "./escape_controls.ts";

/** The text of each progress line that is currently on the terminal. */
const shownLines = new Map<ProgressLine, string>();

/**
 * A progress indicator on stderr. On a terminal it is one line that is overwritten, and several indicators are stacked.
 * Otherwise each new message gets its own line, so that a script's log shows what happened.
 */
export class ProgressLine implements Disposable {
  readonly #rewrites = isTerminal(STDERR) && process.stderr.isTTY && hasCursor();
  readonly #said = new Set<string>();
  #shown = "";

  /** Replaces the progress text. Without a terminal, only the first text of each `key` is printed. */
  update(text: string, key = text): void {
    if (text === this.#shown) return;
    this.#shown = text;
    if (!this.#rewrites) {
      if (!this.#said.has(key)) say(text);
      this.#said.add(key);
      return;
    }
    shownLines.set(this, text);
    draw();
  }

  /** Erases the progress line from the terminal. */
  clear(): void {
    if (shownLines.delete(this)) draw();
    this.#shown = "";
  }

  [Symbol.dispose](): void {
    this.clear();
  }
}

/** Draws the progress lines, cut to the terminal's size. A line that wraps or scrolls away could not be overwritten. */
function draw(): void {
  const { columns, rows } = process.stderr;
  const texts = [...shownLines.values()].slice(0, rows || 24);
  setFooter(texts.map((text) => withStyles(cutToWidth(text, (columns || 80) - 1))));
}
