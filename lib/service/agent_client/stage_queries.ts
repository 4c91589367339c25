import { hasReason } from "../../base/mod.ts";
import type { StageTerms } from "../agent_api/mod.ts";
import type { AgentClient } from "./connect_to_agent.ts";

/** Awaits a call. Returns undefined if the agent is of a version that lacks the method. */
export function unlessOlder<Answer>(call: Promise<Answer>): Promise<Answer | undefined> {
  return call.catch((error: unknown) => {
    if (!hasReason(error, "no-method")) throw error;
    return undefined;
  });
}

/** See `StagesApi.stageTerms`. No stage gets terms while the cluster has a node that lacks the method. */
export async function stageTermsOf(agent: AgentClient, stage: string): Promise<StageTerms[]> {
  return await unlessOlder(agent.stageTerms(stage)) ?? [];
}
