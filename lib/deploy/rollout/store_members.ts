import { counted, toCellError } from "../../base/mod.ts";
import { hasMajorityWithout, STORE } from "../../store/client/mod.ts";
import { type Context, type DeployContext, report } from "../model/mod.ts";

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
      !hasMajorityWithout(voters, name)
    );
    if (needed.length === 0) return;
    const advice = voters.length < 3 && nodes.length >= 3
      ? `Give it three: cell deploy ${STORE} --instances 3`
      : `See cell ${STORE} members`;
    const text = `the store has ${counted(voters.length, "member")}, and no majority without ${needed.join(" or ")}: ` +
      `services with [cell.data] and automatic failover stop while that node is off. ${advice}`;
    report(context, "store-fragile", undefined, text);
  } catch (error) {
    const text = `the store does not list its members: ${toCellError(error).message}`;
    report(context, "store-unavailable", undefined, text);
  }
}
