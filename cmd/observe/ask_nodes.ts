import type { Member } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, mapConcurrent, SECOND, toCellError } from "../../lib/base/mod.ts";
import { Deadline } from "../options/deadline.ts";
import { say } from "../terminal/stderr.ts";

/** A node that takes longer for an answer is left out. */
export const ANSWER_MS_MAX = 5 * SECOND;
/** Each has a connection of its own to the agent here. */
export const NODES_AT_ONCE_MAX = 16;

/** What one node has answered, or why it has not. */
export type NodeAnswer<T> =
  | { readonly member: Member; readonly value: T; readonly error?: undefined }
  | { readonly member: Member; readonly value?: undefined; readonly error: CellError };

/** The nodes that may answer: those that have failed or left do not. */
export function answeringMembers(members: readonly Member[]): Member[] {
  return members.filter(({ state }) => state === "alive" || state === "suspect");
}

/**
 * Asks every one of `members` at once, up to a bound, through its own agent. In their order; one that fails or takes longer
 * than `timeoutMs` has an error for an answer, and nothing is thrown.
 */
export function askNodes<T>(
  members: readonly Member[],
  ask: (agent: AgentClient, member: Member) => Promise<T>,
  timeoutMs: number = ANSWER_MS_MAX,
  connect: (node: string) => Promise<AgentClient> = (node) => connectToAgent({ node, timeoutMs }),
): Promise<NodeAnswer<T>[]> {
  return mapConcurrent(members, NODES_AT_ONCE_MAX, (member) => askOne(member, ask, timeoutMs, connect));
}

/** Says on stderr which nodes have not answered and why; false when there is one. */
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
    // One that comes late is closed as well; nobody waits for that.
    void connecting.then((agent) => agent.close()).catch(() => {});
  }
}
