import { findMember, type Member } from "../agent_api/mod.ts";
import { CellError, Deadline, mapConcurrent, pathTimeoutMs, SECOND, toCellError } from "../../base/mod.ts";
import { type AgentClient, connectToAgent } from "./connect_to_agent.ts";

/** The default timeout for a node's answer. */
export const ANSWER_MS_MAX = 5 * SECOND;
/** The maximum number of nodes queried concurrently. Each query has its own connection to the local agent. */
export const NODES_AT_ONCE_MAX = 16;

/** A node's answer, or the error that prevented it. */
export type NodeAnswer<T> =
  | { readonly member: Member; readonly value: T; readonly error?: undefined }
  | { readonly member: Member; readonly value?: undefined; readonly error: CellError };

/** Returns the members that are alive or suspect, and so may answer. */
export function answeringMembers(members: readonly Member[]): Member[] {
  return members.filter(({ state }) => state === "alive" || state === "suspect");
}

/**
 * Returns how long a command gives `node` to connect and answer, if it gives a near node `nearMs`. Throws like
 * `connectToAgent`.
 */
export async function answerMsOf(node: string | undefined, nearMs: number): Promise<number> {
  if (node === undefined) return nearMs;
  await using agent = await connectToAgent({ timeoutMs: nearMs });
  return pathTimeoutMs(nearMs, "conversation", findMember(await agent.members(), node).slowRttMs);
}

/**
 * Queries the agents of `members` with bounded concurrency, and returns the answers in the same order. Never throws:
 * the answer of a node that fails or exceeds `timeoutMs` holds the error.
 */
export function askNodes<T>(
  members: readonly Member[],
  ask: (agent: AgentClient, member: Member) => Promise<T>,
  timeoutMs: number = ANSWER_MS_MAX,
  connect: (node: string) => Promise<AgentClient> = connectorFor(members, timeoutMs),
): Promise<NodeAnswer<T>[]> {
  return mapConcurrent(members, NODES_AT_ONCE_MAX, async (member): Promise<NodeAnswer<T>> => {
    const deadline = new Deadline(pathTimeoutMs(timeoutMs, "conversation", member.slowRttMs));
    const connecting = connect(member.id);
    try {
      const agent = await deadline.within(connecting, `connecting to node ${member.name}`);
      return { member, value: await deadline.within(ask(agent, member), `asking node ${member.name}`) };
    } catch (error) {
      return { member, error: toCellError(error) };
    } finally {
      // Close the connection in the background, even if it opens after the timeout.
      void connecting.then((agent) => agent.close()).catch(() => {});
    }
  });
}

/**
 * Fetching the member list again for each node would take quadratic time. A single node and absent nodes are still
 * looked up, because callers poll them while their state changes.
 */
function connectorFor(members: readonly Member[], timeoutMs: number): (node: string) => Promise<AgentClient> {
  const known = new Map(members.length > 1 ? answeringMembers(members).map((member) => [member.id, member]) : []);
  return (id) => connectToAgent({ node: known.get(id) ?? id, timeoutMs });
}
