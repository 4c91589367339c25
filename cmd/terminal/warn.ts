import { stderrStyle } from "./color.ts";
import { say } from "./stderr.ts";

/** Prints each line as a warning on stderr. */
export function warn(lines: Iterable<string>): void {
  for (const line of lines) say(`${stderrStyle().yellow("warning:")} ${line}`);
}
