import type { NodeAnswer } from "../../lib/service/agent_client/mod.ts";
import type { Snapshot } from "../../lib/service/inspect/mod.ts";

/** Returns a sentence for each node that did not answer, with the reason. */
export function unansweredLines(answers: readonly NodeAnswer<unknown>[]): string[] {
  return answers.flatMap(({ member, error }) => {
    if (error === undefined) return [];
    const what = error.code === "PERMISSION_DENIED" ? "refuses to be managed from here" : "does not answer";
    return `node ${member.name} ${what}: ${error.message}`;
  });
}

/** The gap of a snapshot whose agent hangs: only the agent knows the instances that are down. */
export function snapshotGaps({ agent, refusal }: Snapshot): string[] {
  if (agent !== "silent" || refusal !== undefined) return [];
  return ["the nucleus does not answer: the instances report their own states"];
}
