import { answerWithin, CellError, nameList, SECOND } from "../../lib/base/mod.ts";
import { type AgentClient, tryAgent } from "../../lib/service/agent_client/mod.ts";

/** The timeout for asking the agent. It is short because `cell run` also works without an agent. */
const ANSWER_MS_MAX = 2 * SECOND;

/**
 * Throws ALREADY_EXISTS if the cluster manages a service of this name, or another node has one deployed. A process of
 * `cell run` would get a share of that service's traffic.
 */
export async function assertNotDeployed(service: string): Promise<void> {
  const where = await answerWithin(tryAgent(ANSWER_MS_MAX, (agent) => deploymentOf(agent, service)), ANSWER_MS_MAX);
  if (where === undefined) return;
  throw new CellError(
    "ALREADY_EXISTS",
    `${service} is ${where}, so this process would get a share of its traffic. Run it with --name ${service}-dev`,
  );
}

async function deploymentOf(agent: AgentClient, service: string): Promise<string | undefined> {
  const { deployedOn } = await agent.whereabouts(service);
  if (deployedOn.length > 0) return `deployed on ${nameList(deployedOn)}`;
  return await agent.kept(service) === null ? undefined : "deployed in the cluster";
}
