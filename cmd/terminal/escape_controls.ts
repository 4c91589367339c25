import { CONTROLS, escapeControl } from "../../lib/base/mod.ts";

/**
 * Text for people, which may come from a service, another node or a file of somebody else. Control characters would steer
 * the terminal, and bidirectional ones reorder what it shows, so both are shown as `\u001b` instead of sent. The writers
 * (`stdout.ts`, `stderr.ts`, `alternate_screen.ts`, `progress_line.ts`) do this to all text: no command has to remember it.
 *
 * The styles of `color.ts` have to pass, and foreign text must not be able to imitate them. A style is therefore a mark: its
 * escape sequence with a number in it that is random for each process. The writers know marks by that number and turn them
 * into sequences at last. Letting every colour pass was turned down: it can hide text, and forge a green "up".
 */
const SECRET = crypto.getRandomValues(new Uint32Array(2)).join("");
const MARK = `\\x1b\\[${SECRET};\\d+m`;
const IN_TEXT = new RegExp(`${MARK}|\\r\\n|(?![\\n\\t])[${CONTROLS}]`, "gu");
const IN_LINE = new RegExp(`${MARK}|[${CONTROLS}]`, "gu");
const MARKS = new RegExp(`(${MARK})`);

/** Begins or ends a style. No wider than the escape sequence that it becomes: a terminal shows neither. */
export function styleMark(code: number): string {
  return `\x1b[${SECRET};${code}m`;
}

/** Shows control characters instead of sending them. New lines, tabs and marks stay. */
export function escapeControls(text: string): string {
  return text.replace(IN_TEXT, (found) => (found === "\r\n" ? "\n" : shown(found)));
}

/** The same for one line: new lines and tabs are shown as well. */
export function onOneLine(text: string): string {
  return text.replace(IN_LINE, shown);
}

/** One line in at most `width` columns; its styles end where they would. */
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

/** As much of a text as fits: a wide character does not fit into one column. */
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
