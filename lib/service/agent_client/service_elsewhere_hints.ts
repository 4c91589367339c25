import { amended, CellError, SECOND } from "../../base/mod.ts";
import { tryAgent } from "./agent_status_probe.ts";

/** The timeout for asking the agent where a service runs. */
const ANSWER_MS_MAX = 2 * SECOND;
/** The maximum number of node names in the hint "It runs on ...". */
const LISTED_MAX = 5;

/**
 * Returns the names of the other nodes that run a service, nearest first, or else of those where it is deployed. Empty
 * if no agent runs.
 */
export async function otherNodesWith(service: string): Promise<string[]> {
  return await tryAgent(ANSWER_MS_MAX, async (agent) => {
    const [found, { nodeId }] = await Promise.all([agent.discover(service), agent.cluster()]);
    const running = [...new Set(found.filter((instance) => instance.nodeId !== nodeId).map(({ node }) => node))];
    return running.length > 0 ? running : (await agent.whereabouts(service)).deployedOn;
  }) ?? [];
}

/** Throws UNAVAILABLE, with the node's name, if a service is waiting for an unreachable node. */
export async function assertNotAway(service: string): Promise<void> {
  const { absence = null } = await tryAgent(ANSWER_MS_MAX, (agent) => agent.whereabouts(service)) ?? {};
  if (absence !== null) throw new CellError("UNAVAILABLE", absence);
}

/** Returns the sorted names of the services that run on other nodes. Empty if no agent runs. */
export async function servicesElsewhere(): Promise<string[]> {
  return await tryAgent(ANSWER_MS_MAX, async (agent) => {
    const [found, { nodeId }] = await Promise.all([agent.discover(), agent.cluster()]);
    return [...new Set(found.filter((instance) => instance.nodeId !== nodeId).map(({ service }) => service))].sort();
  }) ?? [];
}

/**
 * Runs `act`, an operation on `service`, and adds the location to its NOT_FOUND error. With `on` (the value of `--on`),
 * the message is prefixed with that node's name. Otherwise it lists the other nodes that run the service and suggests
 * `--on`.
 */
export async function sayingWhere<T>(service: string, on: string | undefined, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    if (!(error instanceof CellError) || error.code !== "NOT_FOUND") throw error;
    const { message } = error;
    const saying = (text: string): CellError => amended(error, { message: text });
    // Name the node, because the remote agent's message only says "here".
    if (on !== undefined) throw saying(`node ${on}: ${message}`);
    const nodes = await otherNodesWith(service);
    if (nodes.length === 0) await assertNotAway(service);
    throw nodes.length === 0 ? error : saying(message + runsOn(nodes, "--on"));
  }
}

/** Returns a hint to append to an error, such as ` It runs on a, b: add --on a`. `how` is the option to suggest. */
export function runsOn(nodes: readonly string[], how: "--on" | "--all"): string {
  const listed = nodes.slice(0, LISTED_MAX).join(", ") + (nodes.length > LISTED_MAX ? ", ..." : "");
  return ` It runs on ${listed}: add ${how === "--on" ? `--on ${nodes[0]}` : how}`;
}
