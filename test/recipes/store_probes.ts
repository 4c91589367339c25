import { type ClusterNode, TestCluster } from "../harness/mod.ts";
import { untilVoters } from "../store/wait_for_voters.ts";

/** A cluster whose store has a member on each of its first three nodes, and the key "color" with the value "blue". */
export async function clusterWithStore(nodes: number): Promise<TestCluster> {
  const cluster = await TestCluster.start(nodes);
  try {
    const founder = cluster.node("node-1");
    await founder.ok(["deploy", "consensus", "--instances", "3"]);
    await untilVoters(founder, "node-1", "node-2", "node-3");
    await founder.ok(["kv", "put", "color", "blue"]);
    return cluster;
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
}

/** Takes a lock that is free, and returns its fence. */
export async function nextFence(node: ClusterNode): Promise<number> {
  return Number((await node.ok(["lock", "probe", "--", "sh", "-c", "echo $CELL_FENCE"])).stdout);
}

/** The value of a key, once the store answers. */
export async function valueOf(node: ClusterNode, key: string): Promise<string> {
  return (await node.ok(["kv", "get", key, "--raw", "--timeout", "1m"])).stdout;
}
