import { fstatSync } from "node:fs";
import { orElse } from "../../lib/base/mod.ts";

/** File descriptors of the standard streams. */
export const STDOUT = 1;
export const STDERR = 2;

/**
 * A character device counts as a terminal: the one that is none, /dev/null, minds neither colours nor a line that is
 * rewritten, and node:tty's answer would cost 4 ms of every start.
 */
export function isTerminal(fd: number): boolean {
  return orElse(() => fstatSync(fd).isCharacterDevice(), false);
}

/** Whether a terminal can move its cursor. */
export function hasCursor(): boolean {
  return ![undefined, "", "dumb"].includes(process.env["TERM"]);
}

/** How many columns stdout shows; undefined when it is no terminal: then nothing has to be left out. */
export function stdoutWidth(): number | undefined {
  return isTerminal(STDOUT) && process.stdout.isTTY ? process.stdout.columns : undefined;
}
