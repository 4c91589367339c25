import { say, setFooter } from "./stderr.ts";
import { hasCursor, isTerminal, STDERR } from "./tty.ts";
import { cutToWidth, withStyles } from "./escape_controls.ts";

/** The texts of all lines that a terminal shows now. */
const shownLines = new Map<ProgressLine, string>();

/**
 * What is going on, on stderr: one line that is written over on a terminal, a line for everything new elsewhere, so that
 * the log of a script tells what happened. Several at once stand below each other.
 */
export class ProgressLine implements Disposable {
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
    shownLines.set(this, text);
    draw();
  }

  /** Leaves the terminal as if there had been no progress, for what is said next. */
  clear(): void {
    if (shownLines.delete(this)) draw();
    this.#shown = "";
  }

  [Symbol.dispose](): void {
    this.clear();
  }
}

/** A line that wraps, or has scrolled away, could not be written over. */
function draw(): void {
  const { columns, rows } = process.stderr;
  const texts = [...shownLines.values()].slice(0, rows || 24);
  setFooter(texts.map((text) => withStyles(cutToWidth(text, (columns || 80) - 1))));
}
