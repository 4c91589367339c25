import { nameList, SECOND, toCellError } from "../../base/mod.ts";
import type { ServiceLook } from "../../service/agent_api/mod.ts";
import { type AgentClient, askNodes, findKept } from "../../service/agent_client/mod.ts";
import type { PreviewedRelease } from "../model/mod.ts";

const ANSWER_MS_MAX = 5 * SECOND;

/** A service to look at, and where it runs: on the agent's node, where the cluster keeps it, or on the nodes with these ids. */
export interface Looked {
  readonly service: string;
  readonly where: "node" | "cluster" | readonly string[];
}

/** A service on one node. `node` is undefined for the agent's own. */
export type NodeLook = ServiceLook & { readonly node: string | undefined };

/** The answers of the nodes, and the reason if some have failed. */
export interface Looks {
  readonly looks: NodeLook[];
  readonly failure: string | undefined;
}

/** The place of a release. */
export function lookedOf({ built: { service }, placement }: PreviewedRelease): Looked {
  return {
    service,
    where: placement.kind === "spread" ? placement.shares.map(({ member }) => member.id) : placement.kind,
  };
}

/** Which of the nodes that have a kept service are asked. */
type Holders = "running" | "all";

/** Asks each node once for all the services. Never throws. */
export async function askLooks(
  agent: AgentClient,
  looked: readonly Looked[],
  sinceMs: number,
  asking: Holders = "running",
): Promise<Looks> {
  const services = looked.map(({ service }) => service);
  // The nodes get a length of time, because their clocks may differ from this one.
  const ask = (one: AgentClient): Promise<ServiceLook[]> => one.look(services, performance.now() - sinceMs);
  try {
    if (looked.every(({ where }) => where === "node")) {
      return { looks: (await ask(agent)).map((look) => ({ ...look, node: undefined })), failure: undefined };
    }
    const [members, ...ids] = await Promise.all([
      agent.members(),
      ...looked.map((one) => nodeIdsOf(agent, one, asking)),
    ]);
    const asked = members.filter(({ id, state }) => state === "alive" && ids.flat().includes(id));
    const answers = await askNodes(asked, ask, ANSWER_MS_MAX);
    const silent = answers.filter(({ error }) => error !== undefined && error.code !== "PERMISSION_DENIED");
    return {
      looks: answers.flatMap(({ member, value = [] }) => value.map((look) => ({ ...look, node: member.name }))),
      failure: silent.length === 0 ? undefined : `no answer from ${nameList(silent.map(({ member }) => member.name))}`,
    };
  } catch (error) {
    return { looks: [], failure: toCellError(error).message };
  }
}

async function nodeIdsOf(agent: AgentClient, { service, where }: Looked, asking: Holders): Promise<readonly string[]> {
  if (typeof where !== "string") return where;
  const kept = await findKept(agent, service);
  // The cluster is about to take the service over, from whichever node has it.
  if (kept === null && asking === "all") return (await agent.members()).map(({ id }) => id);
  const holders = kept?.holders ?? [];
  return holders.filter(({ wanted, up }) => asking === "all" || wanted > 0 || up > 0).map(({ nodeId }) => nodeId);
}
