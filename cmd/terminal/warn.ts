import { stderrStyle } from "./color.ts";
import { say } from "./stderr.ts";

/** Says what is worth knowing and stops nothing, a line for each. */
export function warn(lines: Iterable<string>): void {
  for (const line of lines) say(`${stderrStyle().yellow("warning:")} ${line}`);
}
