import { fstatSync } from "node:fs";
import { orElse } from "../../lib/base/mod.ts";

/** File descriptors of the standard streams. */
export const STDIN = 0;
export const STDOUT = 1;
export const STDERR = 2;

/**
 * Whether `fd` is a character device. That includes /dev/null, where colours and redraws do no harm. The exact check of
 * node:tty would add 4 ms to every start.
 */
export function isTerminal(fd: number): boolean {
  return orElse(() => fstatSync(fd).isCharacterDevice(), false);
}

/** Whether a terminal can move its cursor. */
export function hasCursor(): boolean {
  return ![undefined, "", "dumb"].includes(process.env["TERM"]);
}

/** Returns the width of stdout in columns, or undefined if it is not a terminal. */
export function stdoutWidth(): number | undefined {
  return isTerminal(STDOUT) && process.stdout.isTTY ? process.stdout.columns : undefined;
}
