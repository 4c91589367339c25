import { nameList, SECOND, toCellError } from "../../base/mod.ts";
import type { Member, ServiceReport } from "../../service/agent_api/mod.ts";
import { type AgentClient, askNodes } from "../../service/agent_client/mod.ts";

const ANSWER_MS_MAX = 5 * SECOND;

/** A service on one node. `node` is undefined for the agent's own. */
export type NodeReport = ServiceReport & { readonly node: string | undefined };

/** The answers of the nodes, and the reason if some have failed. */
export interface NodeReports {
  readonly reports: NodeReport[];
  readonly failure: string | undefined;
}

/** The nodes to ask: those that run a service, all that have it, or those with these names. */
type Asked = "running" | "all" | readonly string[];

/** Asks each node once for all the services. Only `agent` is asked for its node's own. Never throws. */
export async function askReports(
  agent: AgentClient,
  services: string[],
  sinceMs: number,
  asking: Asked = "running",
): Promise<NodeReports> {
  // The nodes get a length of time, because their clocks may differ from this one.
  const ask = (one: AgentClient): Promise<ServiceReport[]> => one.look(services, performance.now() - sinceMs);
  try {
    const asked = await membersToAsk(agent, services, asking);
    if (asked === undefined) {
      return { reports: (await ask(agent)).map((report) => ({ ...report, node: undefined })), failure: undefined };
    }
    const answers = await askNodes(asked.filter(({ state }) => state === "alive"), ask, ANSWER_MS_MAX);
    const silent = answers.filter(({ error }) => error !== undefined && error.code !== "PERMISSION_DENIED");
    return {
      reports: answers.flatMap(({ member, value = [] }) => value.map((report) => ({ ...report, node: member.name }))),
      failure: silent.length === 0 ? undefined : `no answer from ${nameList(silent.map(({ member }) => member.name))}`,
    };
  } catch (error) {
    return { reports: [], failure: toCellError(error).message };
  }
}

/** Returns undefined if the cluster has none of the services. */
async function membersToAsk(agent: AgentClient, services: string[], asking: Asked): Promise<Member[] | undefined> {
  if (typeof asking !== "string") return (await agent.members()).filter(({ name }) => asking.includes(name));
  const kept = (await Promise.all(services.map((service) => agent.kept(service)))).filter((one) => one !== null);
  if (kept.length === 0) return undefined;
  const holders = kept.flatMap(({ holders }) => holders).filter(({ wanted, up }) =>
    asking === "all" || wanted + up > 0
  );
  return (await agent.members()).filter(({ id }) => holders.some(({ nodeId }) => nodeId === id));
}
