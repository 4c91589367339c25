import type { FleetStatus, KeptService, Whereabouts } from "../agent_api/mod.ts";
import { answerWithin, CellError, didYouMean, MS } from "../../base/mod.ts";
import { type AgentClient, connectToAgent } from "./connect_to_agent.ts";
import { isTooOld, unlessTooOld } from "./older_agents.ts";

/**
 * The timeout for listing the cluster-managed services when the list only improves a message. It is short, because a
 * newly started agent listens to gossip for seconds before it answers.
 */
const HINT_MS_MAX = 300 * MS;

/**
 * Returns the cluster-managed (kept) service of this name. Null if there is none, or if the agent is too old for kept
 * services.
 */
export async function findKept(agent: AgentClient, service: string): Promise<KeptService | null> {
  return await unlessTooOld(agent.kept(service)) ?? null;
}

/**
 * Returns the cluster-managed (kept) service of this name. Throws NOT_FOUND with similar names or, for a service that
 * was deployed to a single node, with advice on making it a kept service.
 */
export async function requireKept(agent: AgentClient, service: string): Promise<KeptService> {
  const { services } = await askFleet(agent);
  const found = services.find(({ name }) => name === service);
  if (found !== undefined) return found;
  const [status, running] = await Promise.all([agent.status(), agent.services()]);
  const { absence, deployedOn } = await whereaboutsOf(agent, service);
  const advice = running.includes(service) || absence !== null || deployedOn.length > 0 ||
      status.services.some(({ name }) => name === service)
    ? ` It was deployed by hand; cell deploy FILE --name ${service} --keep COUNT hands it to the cluster.`
    : didYouMean(service, services.map(({ name }) => name)) || " cell status --all lists those that it keeps.";
  throw new CellError("NOT_FOUND", `the cluster keeps no service named ${service}.${advice}`);
}

/**
 * Returns the status of all cluster-managed (kept) services and of the nodes. Throws FAILED_PRECONDITION if the agent
 * is too old for kept services.
 */
export async function askFleet(agent: AgentClient): Promise<FleetStatus> {
  try {
    return await agent.fleet();
  } catch (error) {
    throw isTooOld(error) ? tooOldError(await agent.status()) : error;
  }
}

/**
 * Returns the cluster-managed (kept) services, or none if the agent does not answer promptly. Use it where the list
 * only improves a message.
 */
export async function keptAtOnce(agent: AgentClient): Promise<KeptService[]> {
  return (await answerWithin(agent.fleet().catch(() => undefined), HINT_MS_MAX))?.services ?? [];
}

/** Returns the names of the cluster-managed (kept) services, or none if the agent does not answer promptly. */
export async function keptNames(agent: AgentClient): Promise<string[]> {
  return (await keptAtOnce(agent)).map(({ name }) => name);
}

/** Returns the other nodes on which a service is deployed or has files. The result is empty if the agent is too old. */
export async function whereaboutsOf(agent: AgentClient, service: string): Promise<Whereabouts> {
  return await unlessTooOld(agent.whereabouts(service)) ?? { absence: null, deployedOn: [], filesOn: [] };
}

/**
 * Connects to the agent of this node, or of `node`, and checks that it supports kept services. Throws like `askFleet`.
 */
export async function connectFleet(node?: string): Promise<AgentClient> {
  const agent = await connectToAgent({ node });
  try {
    await askFleet(agent);
    return agent;
  } catch (error) {
    await agent.close();
    throw error;
  }
}

function tooOldError({ node }: { node: string }): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `the agent of ${node} is too old for kept services. Install this binary there, then: cell restart nucleus`,
  );
}
