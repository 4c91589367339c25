import { writeSync } from "node:fs";
import { escapeControls, withStyles } from "./escape_controls.ts";

const STDERR_FD = 2;

/**
 * Writes a line for people; control characters in it are shown. The console would do, but on a terminal the runtime paints its errors red, all of them, and
 * `process.stderr` takes milliseconds to make. A reader that has gone, or does not keep up, misses the line.
 */
export function say(line: string): void {
  writeStderr(`${withStyles(escapeControls(line))}\n`);
}

/** Writes a question without a line end: the answer is typed behind it. */
export function prompt(question: string): void {
  writeStderr(escapeControls(question));
}

/** Writes text as it is: the caller has removed control characters that are not its own. */
export function writeStderr(text: string): void {
  try {
    writeSync(STDERR_FD, text);
  } catch {
    // There is nobody left to tell.
  }
}
