import { jsonText } from "../../lib/base/mod.ts";
import { stdoutStyle, type Style } from "./color.ts";
import { StreamOutput } from "./stdout.ts";
import { hasCursor, isTerminal, STDOUT } from "./tty.ts";
import { keysIn, showOnScreen } from "./terminal_events.ts";
import { outputAbortSignal } from "./output_abort_signal.ts";
import { cutToWidth } from "./escape_controls.ts";

const CTRL_C = "\x03";

/** A changing value and how `watchFrames` displays it. */
export interface WatchedFrames<T> {
  /** The successive values. Each replaces the previous one. */
  readonly values: AsyncGenerator<T, void, void>;
  /** Formats a value. If `width` is undefined, nothing is truncated. */
  lines(value: T, width: number | undefined, style: Style): string[];
  /**
   * Returns a key for detecting changes. If the output cannot be redrawn, a value is printed only when its key changes.
   */
  changeKey(value: T): string;
  /** Whether to print one line of JSON for each change. */
  readonly asJson: boolean;
}

/**
 * Displays values until the user quits. It redraws in place on a terminal, and otherwise prints each change. Rethrows
 * the errors of `values`.
 */
export async function watchFrames<T>(frames: WatchedFrames<T>): Promise<void> {
  if (frames.asJson || !isTerminal(STDOUT) || !process.stdout.isTTY || !hasCursor()) await print(frames);
  else await draw(frames);
}

async function print<T>({ values, lines, changeKey, asJson }: WatchedFrames<T>): Promise<void> {
  const output = new StreamOutput();
  let shown: string | undefined;
  const aborted = outputAbortSignal();
  const ended = new Promise<undefined>((resolve) => aborted.addEventListener("abort", () => resolve(undefined)));
  for (;;) {
    const next = await Promise.race([values.next(), ended]);
    if (next === undefined || next.done === true) break;
    const key = changeKey(next.value);
    if (key === shown) continue;
    const gap = shown === undefined || asJson ? "" : "\n";
    shown = key;
    const text = asJson ? jsonText(next.value) : lines(next.value, undefined, stdoutStyle()).join("\n");
    await output.write(`${gap}${text}\n`);
  }
  await output.end();
}

async function draw<T>({ values, lines }: WatchedFrames<T>): Promise<void> {
  let last: { value: T } | undefined;
  await showOnScreen(values, {
    onValue: (value) => last = { value },
    onKeys: (text) => keysIn(text).some((key) => key.toLowerCase() === "q" || key === CTRL_C) ? "quit" : undefined,
    lines: (size) => last === undefined ? [] : frame(lines(last.value, size.width, stdoutStyle()), size),
  });
}

/** Returns the lines that fit the screen, followed by a hint on how to quit. */
function frame(lines: readonly string[], { width, height }: { width: number; height: number }): string[] {
  const rowsMax = Math.max(1, height - 1);
  const hidden = lines.length - rowsMax;
  const fitting = lines.slice(0, hidden > 0 ? rowsMax - 1 : rowsMax).map((line) => cutToWidth(line, width));
  const style = stdoutStyle();
  const more = hidden > 0 ? [style.dim(`... ${hidden + 1} more lines`)] : [];
  const blank = new Array<string>(Math.max(0, rowsMax - fitting.length - more.length)).fill("");
  return [...fitting, ...more, ...blank, style.dim("q quit")];
}
