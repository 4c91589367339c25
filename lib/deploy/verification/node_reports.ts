import { nameList, SECOND, toCellError } from "../../base/mod.ts";
import type { ServiceReport } from "../../service/agent_api/mod.ts";
import { type AgentClient, askNodes } from "../../service/agent_client/mod.ts";
import type { PreviewedRelease } from "../model/mod.ts";

const ANSWER_MS_MAX = 5 * SECOND;

/** A service, and where it runs: on the agent's node, where the cluster keeps it, or on the nodes with these ids. */
export interface ServicePlace {
  readonly service: string;
  readonly where: "node" | "cluster" | readonly string[];
}

/** A service on one node. `node` is undefined for the agent's own. */
export type NodeReport = ServiceReport & { readonly node: string | undefined };

/** The answers of the nodes, and the reason if some have failed. */
export interface NodeReports {
  readonly reports: NodeReport[];
  readonly failure: string | undefined;
}

/** The place of a release. */
export function servicePlaceOf({ built: { service }, placement }: PreviewedRelease): ServicePlace {
  const shares = placement.kind === "node" ? placement.spread?.shares : undefined;
  return { service, where: shares?.map(({ member }) => member.id) ?? placement.kind };
}

/** The nodes to ask: those that run a service, or all that have it. */
type Holders = "running" | "all";

/** Asks each node once for all the services. Never throws. */
export async function askReports(
  agent: AgentClient,
  places: readonly ServicePlace[],
  sinceMs: number,
  asking: Holders = "running",
): Promise<NodeReports> {
  const services = places.map(({ service }) => service);
  // The nodes get a length of time, because their clocks may differ from this one.
  const ask = (one: AgentClient): Promise<ServiceReport[]> => one.look(services, performance.now() - sinceMs);
  try {
    if (places.every(({ where }) => where === "node")) {
      return { reports: (await ask(agent)).map((report) => ({ ...report, node: undefined })), failure: undefined };
    }
    const [members, ...ids] = await Promise.all([
      agent.members(),
      ...places.map((one) => nodeIdsOf(agent, one, asking)),
    ]);
    const asked = members.filter(({ id, state }) => state === "alive" && ids.flat().includes(id));
    const answers = await askNodes(asked, ask, ANSWER_MS_MAX);
    const silent = answers.filter(({ error }) => error !== undefined && error.code !== "PERMISSION_DENIED");
    return {
      reports: answers.flatMap(({ member, value = [] }) => value.map((report) => ({ ...report, node: member.name }))),
      failure: silent.length === 0 ? undefined : `no answer from ${nameList(silent.map(({ member }) => member.name))}`,
    };
  } catch (error) {
    return { reports: [], failure: toCellError(error).message };
  }
}

async function nodeIdsOf(
  agent: AgentClient,
  { service, where }: ServicePlace,
  asking: Holders,
): Promise<readonly string[]> {
  if (typeof where !== "string") return where;
  const kept = await agent.kept(service);
  // The cluster is about to take the service over, from whichever node has it.
  if (kept === null && asking === "all") return (await agent.members()).map(({ id }) => id);
  const holders = kept?.holders ?? [];
  return holders.filter(({ wanted, up }) => asking === "all" || wanted > 0 || up > 0).map(({ nodeId }) => nodeId);
}
