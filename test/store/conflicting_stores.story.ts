import { expect, test } from "bun:test";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { recipe, type } from "../recipes/manual.ts";
import { untilVoters } from "./wait_for_voters.ts";

test(
  "of two stores that meet in a cluster, clients use the cluster's; the other one says how to save and end it",
  async () => {
    await using cluster = TestCluster.ofHomes(3);
    const [ann, bob, cid] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    for (const node of [ann, bob, cid]) await node.up();
    for (const node of [bob, ann]) {
      await node.ok(["deploy", "consensus"]);
      await node.ok(["kv", "put", "from", node.name]);
    }
    const token = await ann.token(2);
    for (const node of [bob, cid]) await node.join(token);
    await cluster.untilAgreed();

    const refused = () => bob.cell(["kv", "put", "from", "late"]);
    await until(async () => (await refused()).exit !== 0, "bob's store to refuse writes");
    expect((await refused()).stderr).toContain("`cell consensus snapshot save old.snapshot` saves it");
    const { warnings } = await bob.json<{ warnings: string[] }>(["consensus", "status", "--json"]);
    expect(warnings.join()).toContain("`cell rm consensus` ends it");
    await until(async () => (await cid.cell(["kv", "get", "from"])).stdout !== "", "cid to find a store");
    for (let turn = 0; turn < 5; turn++) expect((await cid.cell(["kv", "get", "from"])).stdout).toBe("node-1\n");

    await type(bob, recipe("cluster/store-members", "Two stores in one cluster"));
    expect((await bob.cell(["kv", "get", "from"])).stdout).toBe("node-1\n");
    await bob.ok(["deploy", "consensus"]);
    await untilVoters(cid, "node-1", "node-2");
    expect((await bob.cell(["kv", "get", "from"])).stdout).toBe("node-1\n");
  },
);
