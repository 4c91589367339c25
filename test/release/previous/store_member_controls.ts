/** The members of a store that has one on each node. */
import { type ClusterNode, until } from "../../harness/mod.ts";

interface StoreMember {
  node?: string;
  role: "leader" | "voter" | "learner";
  is_reachable: boolean;
}

/** Waits until `count` members vote and answer. Resolves with the name of the leader's node. */
export async function untilVoting(node: ClusterNode, count: number): Promise<string> {
  let printed = "";
  return await until(async () => {
    const { exit, stdout, stderr } = await node.cell(["call", "consensus", "members"]);
    printed = stdout + stderr;
    const members: StoreMember[] = exit === 0 ? JSON.parse(stdout) : [];
    const voters = members.filter(({ role, is_reachable }) => role !== "learner" && is_reachable);
    return voters.length === count ? voters.find(({ role }) => role === "leader")?.node : undefined;
  }, () => `${count} voters and a leader, as ${node.name} sees them:\n${printed}`);
}

/** Makes the member on `node` the leader of a store of `count` members. */
export async function makeLeader(node: ClusterNode, count: number): Promise<void> {
  await until(async () => {
    if (await untilVoting(node, count) === node.name) return true;
    // A member that has not caught up yet is refused.
    await node.cell(["consensus", "transfer", node.name]);
    return false;
  }, `the member on ${node.name} to lead`);
}

/** Adds 1 to the key `count` through this node. Resolves with the new number. */
export async function countUp(node: ClusterNode): Promise<number> {
  return Number((await node.ok(["kv", "txn", "add count 1", "--timeout", "1m"])).stdout);
}
