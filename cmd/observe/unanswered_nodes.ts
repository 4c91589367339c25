import type { NodeAnswer } from "../../lib/service/agent_client/mod.ts";
import { say } from "../terminal/stderr.ts";

/** Prints on stderr which nodes did not answer and why. Returns true if all answered. */
export function sayUnanswered(answers: readonly NodeAnswer<unknown>[]): boolean {
  const failed = answers.filter(({ error }) => error !== undefined);
  for (const { member, error } of failed) {
    const what = error!.code === "PERMISSION_DENIED" ? "refuses to be managed from here" : "does not answer";
    say(`node ${member.name} ${what}: ${error!.message}`);
  }
  return failed.length === 0;
}
