import { CellError, NOT_REACHABLE, toCellError } from "../../../lib/base/mod.ts";
import type { Member as Node, NodeStatus } from "../../../lib/service/agent_api/mod.ts";
import { askNodes, connectToAgent } from "../../../lib/service/agent_client/mod.ts";
import { findRole } from "../../../lib/service/role/mod.ts";
import { STORE } from "../../../lib/store/client/mod.ts";
import type { StrandedStore } from "../../../lib/store/mod.ts";
import type { Program } from "../../command/command.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";
import { isOnNode, knownNodes } from "./resolve_member.ts";
import { startRole } from "../../../lib/deploy/packages/mod.ts";
import { printingContext } from "../../deploy_output/print_event.ts";

/**
 * Before the store is recovered, throws FAILED_PRECONDITION if a reachable node has a stopped Raft member. That member
 * is not lost, and may have the most recent data.
 */
export async function assertNoneStopped(): Promise<void> {
  const found = (await liveNodes()).find(({ store }) => store?.state === "stopped");
  if (found === undefined) return;
  const on = onNodeOf(found.node);
  throw new CellError(
    "FAILED_PRECONDITION",
    `recovering the store: the member on ${found.node.name} is only stopped. Start it first: cell restart ${STORE}${on}`,
  );
}

/**
 * Before the store is recovered, throws FAILED_PRECONDITION if a node answers but its Raft member does not. That member
 * may have the most recent data.
 */
export async function assertAllAnswer({ answering }: Pick<StrandedStore, "answering">): Promise<void> {
  const found = (await liveNodes()).find(({ node, store }) =>
    store !== undefined && !answering.includes(node.isSelf ? undefined : node.id)
  );
  if (found === undefined) return;
  const on = onNodeOf(found.node);
  throw new CellError(
    "FAILED_PRECONDITION",
    `recovering the store: ${found.node.name} answers, and its member does not. Try again. ` +
      `To do without its copy, first: cell stop ${STORE}${on}; cell rm ${STORE}${on}`,
  );
}

function onNodeOf({ isSelf, name }: Node): string {
  return isSelf ? "" : ` --on ${name}`;
}

/**
 * Before the store is recovered, warns of the nodes that do not answer. They may be a majority that still takes writes,
 * or have newer data than a snapshot.
 */
export async function warnOfSilentNodes(hasSnapshot: boolean): Promise<void> {
  const silent = (await knownNodes()).filter(({ state }) => state !== "alive").map(({ name }) => name).sort().join(
    ", ",
  );
  if (silent === "") return;
  const replaced = `the snapshot also replaces any copy on a node that is off: ${silent}. ` +
    "If a node with a member can come back, press Ctrl-C and start that node";
  warn([
    `${NOT_REACHABLE}: ${silent}. If the store still runs there, its writes will be lost. Press Ctrl-C unless you have checked`,
    ...hasSnapshot ? [replaced] : [],
  ]);
}

/** Describes which copy the new store starts from, and which writes it may lack. */
export async function describeLoss({ members, nodeId }: StrandedStore, file: string | undefined): Promise<string> {
  if (file !== undefined) return `the new store is made of ${file}: all later writes are lost`;
  const nodes = await knownNodes();
  const source = nodes.find(({ id, isSelf }) => nodeId === undefined ? isSelf : id === nodeId)?.name ?? "this machine";
  const lost = members.filter(({ is_reachable }) => !is_reachable)
    .map(({ member }) => nodes.find((node) => isOnNode(member, node))?.name ?? member);
  const others = lost.length === 0 ? "the lost members" : [...new Set(lost)].sort().join(" and ");
  return `the new store is made of the copy on ${source}: writes that only ${others} had are lost`;
}

/**
 * Deploys a Raft member on up to `count` nodes that have none, and returns how many it deployed. The new members wait
 * for the recovered store and then join it.
 */
export async function startReplacements({ roles }: Pick<Program, "roles">, count: number): Promise<number> {
  let started = 0;
  for (const { node, store } of await liveNodes()) {
    if (started >= count || store !== undefined) continue;
    try {
      await using agent = await connectToAgent({ node: node.id });
      await startRole(printingContext(agent), findRole(roles, STORE));
      say(`${node.name} gets a member`);
      started++;
    } catch (error) {
      warn([`${node.name} gets no member: ${toCellError(error).message}`]);
    }
  }
  return started;
}

/** The nodes that answer, each with its deployment of the store. */
async function liveNodes(): Promise<{ node: Node; store: NodeStatus["services"][number] | undefined }[]> {
  const answers = await askNodes(
    (await knownNodes()).filter(({ state }) => state === "alive"),
    (agent) => agent.status(),
  );
  return answers.flatMap(({ member: node, value }) =>
    value === undefined ? [] : [{ node, store: value.services.find(({ name }) => name === STORE) }]
  );
}
