import type { KeptService } from "../agent_api/mod.ts";
import { answerWithin, CellError, didYouMean, MS } from "../../base/mod.ts";
import type { AgentClient } from "./connect_to_agent.ts";

/**
 * The timeout for listing the cluster's services when the list only improves a message. It is short, because a
 * newly started agent listens to gossip for seconds before it answers.
 */
const HINT_MS_MAX = 300 * MS;

/**
 * Returns the cluster's service of this name. Throws NOT_FOUND, which has similar names or says that the service is a
 * node's own.
 */
export async function requireKept(agent: AgentClient, service: string): Promise<KeptService> {
  const { services } = await agent.fleet();
  const found = services.find(({ name }) => name === service);
  if (found !== undefined) return found;
  const [status, running] = await Promise.all([agent.status(), agent.services()]);
  const { absence, deployedOn } = await agent.whereabouts(service);
  const advice = running.includes(service) || absence !== null || deployedOn.length > 0 ||
      status.services.some(({ name }) => name === service)
    ? ` It is a node's own, as a role or an installed package is. See cell help guide placement.`
    : didYouMean(service, services.map(({ name }) => name)) || " cell status --all lists its services.";
  throw new CellError("NOT_FOUND", `the cluster has no service named ${service}.${advice}`);
}

/**
 * Returns the cluster's services, or none if the agent does not answer promptly. Use it where the list
 * only improves a message.
 */
export async function keptAtOnce(agent: AgentClient): Promise<KeptService[]> {
  return (await answerWithin(agent.fleet().catch(() => undefined), HINT_MS_MAX))?.services ?? [];
}

/** Returns the names of the cluster's services, or none if the agent does not answer promptly. */
export async function keptNames(agent: AgentClient): Promise<string[]> {
  return (await keptAtOnce(agent)).map(({ name }) => name);
}
