/**
 * Creates and checks the cluster's Raft store, which decides which node owns the data of a service with `[cell.data]`.
 * The store's code loads on demand, since most deploys do not need it.
 */
import { counted, MINUTE, toCellError } from "../../base/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import { STORE } from "../../store/client/mod.ts";
import { type Context, type DeployContext, report } from "../model/mod.ts";
import { startRole } from "../packages/mod.ts";

const FOUNDING_MS_MAX = 5 * MINUTE;

/** Creates the cluster's Raft store if there is none, and tells the user that `service` needs it. */
export async function provideStore(context: DeployContext, service: string): Promise<void> {
  const announce = (name: string): void => {
    const text = `${service} needs the store, which decides who owns its data: founding it on ${name}`;
    report(context, "store-founding", service, text);
  };
  const remote = context.remote?.client;
  const node = remote === undefined
    ? await foundStore(context, context.storeRole, announce)
    : await remote.call("foundStore", [], { timeoutMs: FOUNDING_MS_MAX }) as string;
  if (!node) return;
  if (remote !== undefined) announce(node);
  const text = "the store is founded. It has three members whenever the cluster has three nodes";
  report(context, "store-founded", service, text);
}

/**
 * Creates the store if the cluster has none, and returns the node of its first member. It reads the home, so it must
 * run on a node.
 */
export async function foundStore(
  context: Context,
  role: RoleEntry,
  announce?: (node: string) => void,
): Promise<string | undefined> {
  const { foundAutomaticStore } = await import("../../store/mod.ts");
  return await foundAutomaticStore(context.agent, role.name, async ({ id, name, isSelf }, variables) => {
    announce?.(name);
    await using agent = await connectToAgent({ node: isSelf ? undefined : id });
    await startRole({ ...context, agent }, role, { variables });
  });
}

/**
 * Waits until the store's membership has adapted to a change. Warns if the store would not survive the loss of the node
 * `leaving` or, in a cluster of three or more, of any single node.
 */
export async function settleStoreMembers(
  context: Context,
  openStore: DeployContext["openStore"],
  leaving?: string,
): Promise<void> {
  const { agent } = context;
  try {
    const { settledMembers } = await import("../../store/mod.ts");
    await using store = await openStore();
    const members = await settledMembers(agent, STORE, () => store.ask("members"));
    const voters = members.filter(({ role }) => role !== "learner");
    const nodes = (await agent.members()).filter(({ state }) => state === "alive").map(({ name }) => name);
    const needed = (leaving !== undefined ? [leaving] : nodes.length >= 3 ? nodes : []).filter((name) =>
      2 * voters.filter(({ node, is_reachable }) => is_reachable && node !== name).length <= voters.length
    );
    if (needed.length === 0) return;
    const advice = voters.length < 3 && nodes.length >= 3
      ? `Give it three: cell deploy ${STORE} --instances 3`
      : `See cell ${STORE} members`;
    const text = `the store has ${counted(voters.length, "member")}, and no majority without ${needed.join(" or ")}: ` +
      `services with [cell.data] stop while that node is off. ${advice}`;
    report(context, "store-fragile", undefined, text);
  } catch (error) {
    const text = `the store does not list its members: ${toCellError(error).message}`;
    report(context, "store-unavailable", undefined, text);
  }
}
