import { isTerminal, STDERR, STDOUT } from "./tty.ts";
import { styleMark } from "./escape_controls.ts";

/** Functions that style text. They return it unchanged if colours are off. */
export type Style = Record<"bold" | "dim" | "red" | "green" | "yellow" | "cyan", (text: string) => string>;

/** Returns the style functions for stdout. */
export function stdoutStyle(): Style {
  return styleFor(isTerminal(STDOUT), process.env);
}

/** Returns the style functions for stderr. */
export function stderrStyle(): Style {
  return styleFor(isTerminal(STDERR), process.env);
}

/**
 * Returns style functions that use colours only on a terminal. NO_COLOR (no-color.org) and TERM=dumb turn colours off,
 * and FORCE_COLOR turns them on.
 */
export function styleFor(terminal: boolean, env: Record<string, string | undefined>): Style {
  const forced = env["FORCE_COLOR"] !== undefined && env["FORCE_COLOR"] !== "0";
  const wanted = !env["NO_COLOR"] && (forced || (terminal && env["TERM"] !== "dumb"));
  const wrap = (on: number, off: number) => (text: string) =>
    wanted && text !== "" ? styleMark(on) + text + styleMark(off) : text;
  return {
    bold: wrap(1, 22),
    dim: wrap(2, 22),
    red: wrap(31, 39),
    green: wrap(32, 39),
    yellow: wrap(33, 39),
    cyan: wrap(36, 39),
  };
}
