/**
 * Creates and checks the cluster's Raft store, which decides which node owns the data of a service with `[cell.data]`.
 */
import { counted, MINUTE, toCellError } from "../../../lib/base/mod.ts";
import { type AgentClient, connectToAgent } from "../../../lib/service/agent_client/mod.ts";
import { findRole } from "../../../lib/service/role/mod.ts";
import { foundAutomaticStore, settledMembers } from "../../../lib/store/mod.ts";
import { ROLES } from "../../roles.ts";
import { STORE, withStore } from "../../store/kv/open_store.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";
import { buildRelease, deployPackage, requestOf, sendPackage } from "../build_and_upload.ts";
import { remoteSession } from "../../remote/current_session.ts";

const FOUNDING_MS_MAX = 5 * MINUTE;

/** Creates the cluster's Raft store if there is none, and tells the user that `service` needs it. */
export async function provideStore(agent: AgentClient, service: string): Promise<void> {
  const announce = (name: string): void =>
    say(`${service} needs the store, which decides who owns its data: founding it on ${name}`);
  const remote = remoteSession()?.client;
  const node = remote === undefined
    ? await foundStore(agent, announce)
    : await remote.call("foundStore", [], { timeoutMs: FOUNDING_MS_MAX }) as string;
  if (!node) return;
  if (remote !== undefined) announce(node);
  say("the store is founded. It has three members whenever the cluster has three nodes");
}

/**
 * Creates the store if the cluster has none, and returns the node of its first member. It reads the home, so it must
 * run on a node.
 */
export function foundStore(agent: AgentClient, announce?: (node: string) => void): Promise<string | undefined> {
  return foundAutomaticStore(agent, STORE, async ({ id, name, isSelf }, env) => {
    announce?.(name);
    const built = await buildRelease({ source: findRole(ROLES, STORE) });
    await using first = await connectToAgent({ node: isSelf ? undefined : id });
    await sendPackage(first, built);
    await deployPackage(first, requestOf("deploy", built, env, {}), {});
  });
}

/**
 * Waits until the store's membership has adapted to a change. Warns if the store would not survive the loss of the node
 * `leaving` or, in a cluster of three or more, of any single node.
 */
export async function settleStoreMembers(agent: AgentClient, leaving?: string): Promise<void> {
  try {
    const members = await withStore(
      { roles: ROLES },
      (store) => settledMembers(agent, STORE, () => store.ask("members")),
    );
    const voters = members.filter(({ role }) => role !== "learner");
    const nodes = (await agent.members()).filter(({ state }) => state === "alive").map(({ name }) => name);
    const needed = (leaving !== undefined ? [leaving] : nodes.length >= 3 ? nodes : []).filter((name) =>
      2 * voters.filter(({ node, is_reachable }) => is_reachable && node !== name).length <= voters.length
    );
    if (needed.length === 0) return;
    const advice = voters.length < 3 && nodes.length >= 3
      ? `Give it three: cell deploy ${STORE} --instances 3`
      : `See cell ${STORE} members`;
    warn([
      `the store has ${counted(voters.length, "member")}, and no majority without ${needed.join(" or ")}: ` +
      `services with [cell.data] stop while that node is off. ${advice}`,
    ]);
  } catch (error) {
    warn([`the store does not list its members: ${toCellError(error).message}`]);
  }
}
