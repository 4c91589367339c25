import { writeSync } from "node:fs";
import { STDOUT } from "./tty.ts";
import { onOneLine, withStyles } from "./escape_controls.ts";

const ENTER = "\x1b[?1049h\x1b[?25l\x1b[H\x1b[2J";
const LEAVE = "\x1b[?25h\x1b[?1049l";
/** The size to assume if the terminal reports none. */
const SIZE_DEFAULT = { width: 80, height: 24 };

/**
 * The terminal's alternate screen, with a hidden cursor and raw keyboard input. Disposing of it restores the terminal,
 * and so does any exit of the process except by SIGKILL.
 */
export class Screen implements Disposable {
  #shown: readonly string[] = [];
  #isOpen = true;
  readonly #close = (): void => this[Symbol.dispose]();

  constructor(onKeys: (text: string) => void) {
    process.on("exit", this.#close);
    if (process.stdin.isTTY) {
      process.stdin.setRawMode(true);
      process.stdin.setEncoding("utf8");
      process.stdin.on("data", onKeys);
    }
    this.#write(ENTER);
  }

  /** The terminal's size in columns and rows. */
  get size(): { width: number; height: number } {
    return {
      width: process.stdout.columns || SIZE_DEFAULT.width,
      height: process.stdout.rows || SIZE_DEFAULT.height,
    };
  }

  /** Draws lines, which must fit the screen. Only changed lines are written. */
  draw(lines: readonly string[]): void {
    let text = "";
    for (let row = 0; row < Math.max(lines.length, this.#shown.length); row++) {
      if (lines[row] !== this.#shown[row]) text += `\x1b[${row + 1};1H${withStyles(onOneLine(lines[row] ?? ""))}\x1b[K`;
    }
    this.#shown = lines;
    this.#write(text);
  }

  /** Clears the screen, so that the next `draw` repaints everything, as is needed after a resize. */
  clear(): void {
    this.#shown = [];
    this.#write("\x1b[2J");
  }

  /** Restores the terminal. */
  [Symbol.dispose](): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    process.off("exit", this.#close);
    this.#write(LEAVE);
    if (process.stdin.isTTY) {
      process.stdin.setRawMode(false);
      process.stdin.pause();
    }
  }

  /** Writes to the terminal and ignores errors. A closed terminal is detected by its signal. */
  #write(text: string): void {
    for (let rest = Buffer.from(text); rest.length > 0;) {
      try {
        rest = rest.subarray(writeSync(STDOUT, rest));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "EAGAIN") return;
      }
    }
  }
}
