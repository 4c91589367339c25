import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, SECOND } from "../../lib/base/mod.ts";
import { whereaboutsOf } from "../deploy/kept/fleet_queries.ts";

/** An agent that takes longer to say where a service runs is not waited for. */
const ANSWER_MS_MAX = 2 * SECOND;
/** More names than this do not help. */
const LISTED_MAX = 5;

/** Names of other nodes on which a service runs, the nearest first, or else is deployed; none without an agent. */
export async function otherNodesWith(service: string): Promise<string[]> {
  try {
    await using agent = await connectToAgent({ timeoutMs: ANSWER_MS_MAX });
    const [found, { nodeId }] = await Promise.all([agent.discover(service), agent.cluster()]);
    const running = [...new Set(found.filter((instance) => instance.nodeId !== nodeId).map(({ node }) => node))];
    return running.length > 0 ? running : (await whereaboutsOf(agent, service)).deployedOn;
  } catch (error) {
    if (error instanceof CellError) return [];
    throw error;
  }
}

/** Throws UNAVAILABLE, which names the node, if a service waits for a node that is away. */
export async function assertNotAway(service: string): Promise<void> {
  let absence: string | null = null;
  try {
    await using agent = await connectToAgent({ timeoutMs: ANSWER_MS_MAX });
    ({ absence } = await whereaboutsOf(agent, service));
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
  }
  if (absence !== null) throw new CellError("UNAVAILABLE", absence);
}

/** Names of the services that run on other nodes, sorted; none without an agent. */
export async function servicesElsewhere(): Promise<string[]> {
  try {
    await using agent = await connectToAgent({ timeoutMs: ANSWER_MS_MAX });
    const [found, { nodeId }] = await Promise.all([agent.discover(), agent.cluster()]);
    return [...new Set(found.filter((instance) => instance.nodeId !== nodeId).map(({ service }) => service))].sort();
  } catch (error) {
    if (error instanceof CellError) return [];
    throw error;
  }
}

/**
 * Runs what is done to a service on the node `on`, or on this one. Where that does not have the service the error says which
 * node it is that does not, and of this one which others do, and how to do it there.
 */
export async function sayingWhere<T>(service: string, on: string | undefined, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    if (!(error instanceof CellError) || error.code !== "NOT_FOUND") throw error;
    const { code, message, data, retryable } = error;
    const saying = (text: string) => new CellError(code, text, { data, retryable, cause: error });
    // That agent says "here".
    if (on !== undefined) throw saying(`node ${on}: ${message}`);
    const nodes = await otherNodesWith(service);
    if (nodes.length === 0) await assertNotAway(service);
    throw nodes.length === 0 ? error : saying(message + runsOn(nodes, "--on"));
  }
}

/** ` It runs on a, b: add --on a` behind an error; `how` is the option that leads there. */
export function runsOn(nodes: readonly string[], how: "--on" | "--all"): string {
  const listed = nodes.slice(0, LISTED_MAX).join(", ") + (nodes.length > LISTED_MAX ? ", ..." : "");
  return ` It runs on ${listed}: add ${how === "--on" ? `--on ${nodes[0]}` : how}`;
}
