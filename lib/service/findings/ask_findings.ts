/** Gets the findings of agents, roles and kept services, whatever their version. */
import type { AgentMethods, Finding, KeptService } from "../agent_api/mod.ts";
import { unlessTooOld } from "../agent_client/mod.ts";
import { findingsOfOlderAgent, findingsOfOlderKept, findingsOfOlderRole } from "./older_sentences.ts";

/** Asks an agent for the findings of its node. */
export async function askFindings(agent: Pick<AgentMethods, "findings" | "health" | "status">): Promise<Finding[]> {
  return await unlessTooOld(agent.findings()) ?? await askOlderAgent(agent);
}

/** Asks an agent that lacks the method `findings` for its sentences, and gives them their codes. */
export async function askOlderAgent(agent: Pick<AgentMethods, "health" | "status">): Promise<Finding[]> {
  const [health, { network }] = await Promise.all([agent.health(), agent.status()]);
  return findingsOfOlderAgent(health, network.warning);
}

/** Asks the gateway or a member of the store for its findings. They do not name the role's service. */
export async function askRoleFindings(call: (method: "findings" | "status") => Promise<unknown>): Promise<Finding[]> {
  return await unlessTooOld(call("findings")) as Finding[] | undefined ??
    findingsOfOlderRole((await call("status") as { warnings: string[] }).warnings);
}

/** The `problems` of a kept service as findings. */
export function keptFindings(kept: Pick<KeptService, "name" | "problems" | "findings">): Finding[] {
  return (kept.findings ?? findingsOfOlderKept(kept)).map((finding) => ({ ...finding, service: kept.name }));
}
