import type { FleetStatus, KeptService, Whereabouts } from "../../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, isTooOld, unlessTooOld } from "../../../lib/service/agent_client/mod.ts";
import { answerWithin, CellError, didYouMean, MS, SECOND, toCellError } from "../../../lib/base/mod.ts";
import { UsageError } from "../../cli/usage_error.ts";
import { Deadline } from "../../options/deadline.ts";
import { warn } from "../../terminal/warn.ts";

/**
 * The timeout for listing the cluster-managed services when the list only improves a message. It is short, because a
 * newly started agent listens to gossip for seconds before it answers.
 */
const HINT_MS_MAX = 300 * MS;
/** The timeout for listing them when a command checks their data. A newly started agent needs seconds to answer. */
const CHECK_MS_MAX = 10 * SECOND;

/**
 * Returns the cluster-managed (kept) service of this name. Null if there is none, or if the agent is too old for kept
 * services.
 */
export async function findKept(agent: AgentClient, service: string): Promise<KeptService | null> {
  return await unlessTooOld(agent.kept(service)) ?? null;
}

/**
 * Whether a command about `service` applies to all nodes, because the cluster manages the service. Throws UsageError
 * for such a service with `--on`: the command would act on all nodes although the user named one.
 */
export async function meansCluster(agent: AgentClient, service: string, on: string | undefined): Promise<boolean> {
  if (await findKept(agent, service) === null) return false;
  if (on === undefined) return true;
  throw new UsageError(
    `${service} is kept by the cluster, so this is done on all nodes: leave out --on. ` +
      `To take it off one node: cell move ${service} ${on} NODE, or cell drain ${on}`,
  );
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

/**
 * Returns the kept services for a command that checks their data. If the agent does not list them in time, it warns and
 * returns none, so that the command still works on a broken node.
 */
export async function keptOrWarn(
  agent: AgentClient,
  timeoutMs: number = CHECK_MS_MAX,
  onWarning: (line: string) => void = (line) => warn([line]),
): Promise<KeptService[]> {
  try {
    const fleet = await new Deadline(timeoutMs).within(unlessTooOld(agent.fleet()), "listing them");
    return fleet?.services ?? [];
  } catch (error) {
    onWarning(`the data of kept services was not checked: ${toCellError(error).message}`);
    return [];
  }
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
