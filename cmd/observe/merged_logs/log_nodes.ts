import { answerWithin, Deadline, mapConcurrent, orElse, SECOND, toCellError } from "../../../lib/base/mod.ts";
import { nodeFile, nodeIdOfHost, NUCLEUS, readNodeFile } from "../../../lib/host/home/mod.ts";
import { ALL_SERVICES } from "../../../lib/host/logs/mod.ts";
import { findMember, type Member } from "../../../lib/service/agent_api/mod.ts";
import { ANSWER_MS_MAX, connectToAgent, isAbsent, NODES_AT_ONCE_MAX } from "../../../lib/service/agent_client/mod.ts";
import { remoteSession } from "../../remote/current_session.ts";
import type { LogNode } from "./node_logs.ts";
import { shutDownNodes } from "../../command/incomplete_answer.ts";

/** How long the other nodes have to say that a pinned service has left a log there. */
const FORMER_NODES_MS_MAX = 2 * SECOND;

/** The nodes that `cell logs` reads from. */
export interface LogNodes {
  readonly nodes: readonly LogNode[];
  /** Whether these are all nodes of the cluster, in which case nodes that join later are read too. */
  readonly isCluster: boolean;
  /** A note for the user that other nodes may have more lines. */
  readonly note?: string;
  /** A sentence for each part of the wanted lines that `nodes` cannot give. */
  readonly gaps?: readonly string[];
}

/** Looks up the node that the user has named. Throws NOT_FOUND with similar names. */
export async function namedNode(name: string): Promise<LogNodes> {
  await using agent = await connectToAgent();
  return { nodes: [findMember(await agent.members(), name)], isCluster: false };
}

/**
 * Returns the nodes whose logs to read: all nodes for `ALL_SERVICES` or a placed service, its present and former
 * nodes for a pinned one, and otherwise this node. Local logs need no agent.
 */
export async function nodesFor(service: string): Promise<LogNodes> {
  const name = orElse(() => readNodeFile(nodeFile())?.id, undefined) ?? nodeIdOfHost();
  const alone = { nodes: [{ id: name, name, isSelf: true }], isCluster: service === ALL_SERVICES };
  if (service === NUCLEUS) return alone;
  try {
    return await new Deadline(ANSWER_MS_MAX).within(askAgent(service), "asking the agent for other nodes");
  } catch (error) {
    if (remoteSession() !== undefined) throw error;
    if (isAbsent(error) && !alone.isCluster) return alone;
    return { ...alone, gaps: [`these are the lines of this node only: ${toCellError(error).message}`] };
  }
}

async function askAgent(service: string): Promise<LogNodes> {
  await using agent = await connectToAgent({ timeoutMs: ANSWER_MS_MAX });
  const members = await agent.members();
  const kept = service === ALL_SERVICES ? null : await agent.kept(service);
  // Another node that is off must not make the log of a pinned service incomplete.
  const holds = ({ id }: Member): boolean => !kept?.isPinned || kept.holders.some(({ nodeId }) => nodeId === id);
  const others = members.filter((one) => !one.isSelf && one.state === "alive" && !holds(one));
  const former = await nodesWithLog(service, others);
  const mayHave = (member: Member): boolean => holds(member) || former.includes(member);
  const nodes = members.filter((one) => one.isSelf || (one.state !== "left" && mayHave(one)));
  if (
    service === ALL_SERVICES ||
    (kept !== null && (!kept.isPinned || members.some((one) => !one.isSelf && mayHave(one))))
  ) {
    const gaps = shutDownNodes(members.filter(mayHave)).map((name) =>
      `the lines of node ${name} are missing: it was shut down, or has left`
    );
    return { nodes, isCluster: true, gaps };
  }
  const own = nodes.find(({ isSelf }) => isSelf)!;
  const other = (await agent.discover(service)).find(({ nodeId }) => nodeId !== own.id);
  const note = other && `${service} also runs on other nodes, such as ${other.node}: cell logs ${service} --all`;
  return { nodes: [own], isCluster: false, ...note && { note } };
}

/** Returns those of `members` that say in time that they have a log of the service. */
async function nodesWithLog(service: string, members: readonly Member[]): Promise<Member[]> {
  const found: Member[] = [];
  const ask = async (node: Member): Promise<void> => {
    await using agent = await connectToAgent({ node, timeoutMs: FORMER_NODES_MS_MAX });
    if ((await agent.logNames()).includes(service)) found.push(node);
  };
  // Most of these nodes have never had the service, so one that is older, off or closed to this one is no error.
  const asking = mapConcurrent(members, NODES_AT_ONCE_MAX, (node) => ask(node).catch(() => {}));
  await answerWithin(asking, FORMER_NODES_MS_MAX);
  return [...found];
}
