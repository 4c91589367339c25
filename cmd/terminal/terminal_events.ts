import { Screen } from "./alternate_screen.ts";

/** A shell's exit code for a process that signal n ended is 128 + n. */
export const SIGNAL_EXIT_CODES = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 };

/** An event for a full-screen command. */
export type TerminalEvent =
  | { kind: "keys"; text: string }
  | { kind: "redraw" }
  | { kind: "signal"; name: keyof typeof SIGNAL_EXIT_CODES }
  | { kind: "failure"; error: unknown };

/** Opens the terminal's alternate screen, and pushes its events and any uncaught errors to `queue`. */
export function openScreen(queue: { push(event: TerminalEvent): void }): Screen {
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
