import { CONTROLS, escapeControl } from "../../lib/base/mod.ts";

/**
 * Escapes text for display, since it may come from a service, another node or another user's file. Control characters
 * could drive the terminal, and bidirectional characters could reorder its text, so both are shown as escapes such as
 * `\u001b`. The writers (`stdout.ts`, `stderr.ts`, `alternate_screen.ts`, `progress_line.ts`) escape all text, so
 * commands need not.
 *
 * The styles of `color.ts` must survive escaping, and untrusted text must not be able to imitate them. So a style is
 * written as a mark: its escape sequence with a random per-process number in it. The writers recognize marks by that
 * number, and convert them to real sequences as the last step. Allowing all colour sequences was rejected, because they
 * can hide text or forge a green "up".
 */
const SECRET = crypto.getRandomValues(new Uint32Array(2)).join("");
const MARK = `\\x1b\\[${SECRET};\\d+m`;
const IN_TEXT = new RegExp(`${MARK}|\\r\\n|(?![\\n\\t])[${CONTROLS}]`, "gu");
const IN_LINE = new RegExp(`${MARK}|[${CONTROLS}]`, "gu");
const MARKS = new RegExp(`(${MARK})`);

/** Returns the mark that begins or ends a style. Like the escape sequence that it becomes, it has no width. */
export function styleMark(code: number): string {
  return `\x1b[${SECRET};${code}m`;
}

/** Replaces control characters with visible escapes. Keeps newlines, tabs and style marks. */
export function escapeControls(text: string): string {
  return text.replace(IN_TEXT, (found) => (found === "\r\n" ? "\n" : shown(found)));
}

/** Like `escapeControls`, but also escapes newlines and tabs. */
export function onOneLine(text: string): string {
  return text.replace(IN_LINE, shown);
}

/** Truncates text to one line of at most `width` columns. Keeps all style marks, so that every style still ends. */
export function cutToWidth(text: string, width: number): string {
  const line = onOneLine(text);
  if (Bun.stringWidth(line) <= width) return line;
  let left = width - 1;
  return line.split(MARKS).map((part, index) => {
    const isMark = index % 2 === 1;
    if (isMark || part === "" || left < 0) return isMark ? part : "";
    const partWidth = Bun.stringWidth(part);
    const fitting = partWidth <= left ? part : `${beginning(part, left)}…`;
    left = partWidth <= left ? left - partWidth : -1;
    return fitting;
  }).join("");
}

/** Returns the longest prefix that fits into `width` columns, without splitting a wide character. */
function beginning(text: string, width: number): string {
  const cut = Bun.sliceAnsi(text, 0, width);
  return Bun.stringWidth(cut) <= width ? cut : Bun.sliceAnsi(text, 0, width - 1);
}

/** Turns marks into the escape sequences of their styles: the last step before text leaves the process. */
export function withStyles(text: string): string {
  return text.replaceAll(`\x1b[${SECRET};`, "\x1b[");
}

function shown(control: string): string {
  return control.length > 1 ? control : escapeControl(control);
}
