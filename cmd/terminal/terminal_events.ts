import { Screen } from "./alternate_screen.ts";
import { EventQueue } from "../../lib/base/mod.ts";

/** A shell's exit code for a process that signal n ended is 128 + n. */
const SIGNAL_EXIT_CODES = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 };

/** An event for a full-screen command. */
type TerminalEvent =
  | { kind: "keys"; text: string }
  | { kind: "redraw" }
  | { kind: "signal"; name: keyof typeof SIGNAL_EXIT_CODES }
  | { kind: "failure"; error: unknown };

/** Opens the terminal's alternate screen, and pushes its events and any uncaught errors to `queue`. */
function openScreen(queue: { push(event: TerminalEvent): void }): Screen {
  process.stdout.on("resize", () => queue.push({ kind: "redraw" }));
  // Back from Ctrl-Z: the shell has written over the screen.
  process.on("SIGCONT", () => queue.push({ kind: "redraw" }));
  for (const name of ["SIGHUP", "SIGINT", "SIGTERM"] as const) {
    process.on(name, () => queue.push({ kind: "signal", name }));
  }
  // An error ends the command's loop, so that the terminal is restored before the error is shown.
  process.on("uncaughtException", (error) => queue.push({ kind: "failure", error }));
  process.on("unhandledRejection", (error) => queue.push({ kind: "failure", error }));
  return new Screen((text) => queue.push({ kind: "keys", text }));
}

/** The state behind a full screen. */
export interface ScreenView<T> {
  onValue(value: T): void;
  /** Returns "quit" to close the screen. */
  onKeys(text: string): "quit" | undefined;
  /** Returns the lines to show; none before the first value. */
  lines(size: Screen["size"]): string[];
}

/** Shows `view` on the whole terminal until the values end, the user quits, or a signal arrives. */
export async function showOnScreen<T>(values: AsyncIterable<T>, view: ScreenView<T>): Promise<void> {
  const queue = new EventQueue<TerminalEvent | { kind: "value"; value: T } | { kind: "end" }>();
  using screen = openScreen(queue);
  const pump = async (): Promise<void> => {
    for await (const value of values) queue.push({ kind: "value", value });
  };
  pump().then(() => queue.push({ kind: "end" }), (error: unknown) => queue.push({ kind: "failure", error }));
  for (;;) {
    const event = await queue.next();
    if (event.kind === "failure") throw event.error;
    if (event.kind === "signal") process.exitCode = SIGNAL_EXIT_CODES[event.name];
    if (event.kind === "signal" || event.kind === "end") return;
    if (event.kind === "keys" && view.onKeys(event.text) === "quit") return;
    if (event.kind === "value") view.onValue(event.value);
    if (event.kind === "redraw") screen.clear();
    screen.draw(view.lines(screen.size));
  }
}

const ESCAPE = "\x1b";
/** Matches one key press. Arrow keys and keys such as Page Up send several characters. */
const KEY = new RegExp(`${ESCAPE}(?:\\[[0-9;]*[A-Za-z~]|O[A-Za-z])|[\\s\\S]`, "g");

/** Splits terminal input into key presses. An escape sequence is one key press. */
export function keysIn(text: string): string[] {
  return text.match(KEY) ?? [];
}
