import type { Member } from "../../lib/service/agent_api/mod.ts";
import { stderrStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { EXIT } from "./exit_code.ts";

/**
 * Prints each gap of a command's answer on stderr, and makes the command exit with 1 if there is one. A script would
 * otherwise take the part that it got for the whole.
 */
export function reportGaps(gaps: readonly string[]): void {
  for (const gap of gaps) say(`${stderrStyle().yellow("incomplete:")} ${gap}`);
  if (gaps.length > 0) process.exitCode = EXIT.failed;
}

/** The names of the other nodes that were shut down. Agents do not ask them, but they still have their logs and events. */
export function shutDownNodes(members: readonly Member[]): string[] {
  return members.filter(({ state, isSelf }) => state === "left" && !isSelf).map(({ name }) => name);
}
