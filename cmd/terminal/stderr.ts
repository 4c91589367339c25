import { writeSync } from "node:fs";
import { escapeControls, withStyles } from "./escape_controls.ts";
import { notePrinted } from "./printed_text.ts";
import { jsonText, succeeds } from "../../lib/base/mod.ts";

const STDERR_FD = 2;
/** Matches suggested commands that name no service. Without `--stage` they would act on production. */
const STAGELESS_HINT = /\bcell (?:deploy (?:FILE|FOLDER|\.)|rollback \.|kv ls|secret set SERVICE)(?![\w/]|.*--stage)/g;
const CLEAR_LINE = "\r\x1b[K";
const CLEAR_LINE_ABOVE = "\x1b[A\x1b[K";

let footer: readonly string[] = [];

/**
 * Writes a line to stderr, with control characters escaped. The line is dropped if the reader is gone or too slow. It
 * avoids `console.error`, which colours everything red on a terminal, and `process.stderr`, which takes milliseconds to
 * create.
 */
export function say(line: string): void {
  notePrinted(line);
  writeStderr(
    `${footer.length === 0 ? "" : footerEraser()}${withStyles(escapeControls(withStage(line)))}\n${footer.join("\n")}`,
  );
}

/** Writes a value to stderr as one line of JSON. */
export function sayJson(value: unknown): void {
  writeStderr(`${footer.length === 0 ? "" : footerEraser()}${jsonText(value)}\n`);
}

/**
 * Replaces the footer: the lines that stay below all other output on a terminal. They are not escaped, and must not
 * wrap.
 */
export function setFooter(lines: readonly string[]): void {
  writeStderr(footerEraser() + lines.join("\n"));
  footer = lines;
}

function footerEraser(): string {
  return CLEAR_LINE + CLEAR_LINE_ABOVE.repeat(Math.max(footer.length - 1, 0));
}

/** Writes a question without a newline, so that the answer is typed after it. */
export function prompt(question: string): void {
  writeStderr(escapeControls(question));
}

/** Writes text to stderr unchanged. The caller must have escaped untrusted control characters. */
export function writeStderr(text: string): void {
  // There is nowhere to report a failure of stderr.
  succeeds(() => writeSync(STDERR_FD, text));
}

/**
 * Adds `--stage` to the commands in a hint. Many hints come from the agent, which does not know the command's stage.
 */
function withStage(line: string): string {
  const stage = process.env["CELL_STAGE"];
  return stage ? line.replace(STAGELESS_HINT, (hint) => `${hint} --stage ${stage}`) : line;
}
