import type { Member } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, mapConcurrent, SECOND, toCellError } from "../../lib/base/mod.ts";
import { Deadline } from "../options/deadline.ts";
import { say } from "../terminal/stderr.ts";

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
 * Queries the agents of `members` with bounded concurrency, and returns the answers in the same order. Never throws:
 * the answer of a node that fails or exceeds `timeoutMs` holds the error.
 */
export function askNodes<T>(
  members: readonly Member[],
  ask: (agent: AgentClient, member: Member) => Promise<T>,
  timeoutMs: number = ANSWER_MS_MAX,
  connect: (node: string) => Promise<AgentClient> = (node) => connectToAgent({ node, timeoutMs }),
): Promise<NodeAnswer<T>[]> {
  return mapConcurrent(members, NODES_AT_ONCE_MAX, (member) => askOne(member, ask, timeoutMs, connect));
}

/** Prints on stderr which nodes did not answer and why. Returns true if all answered. */
export function sayUnanswered(answers: readonly NodeAnswer<unknown>[]): boolean {
  const failed = answers.filter(({ error }) => error !== undefined);
  for (const { member, error } of failed) {
    const what = error!.code === "PERMISSION_DENIED" ? "refuses to be managed from here" : "does not answer";
    say(`node ${member.name} ${what}: ${error!.message}`);
  }
  return failed.length === 0;
}

async function askOne<T>(
  member: Member,
  ask: (agent: AgentClient, member: Member) => Promise<T>,
  timeoutMs: number,
  connect: (node: string) => Promise<AgentClient>,
): Promise<NodeAnswer<T>> {
  const deadline = new Deadline(timeoutMs);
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
}
