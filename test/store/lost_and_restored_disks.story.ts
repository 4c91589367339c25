import { expect, test } from "bun:test";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { inSoak } from "../../lib/base/testing/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { untilVoters } from "./wait_for_voters.ts";
import { StoreMachine } from "./store_machine.ts";

/** A cluster whose store has a member on each of three nodes, and in it the key "x" with the value "old". */
async function startStore(): Promise<{ cluster: TestCluster; nodes: [ClusterNode, ClusterNode, ClusterNode] }> {
  const cluster = await TestCluster.start(3);
  const nodes = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  await nodes[0].ok(["deploy", "consensus", "--instances", "3"]);
  await untilVoters(nodes[0], "node-1", "node-2", "node-3");
  await nodes[0].ok(["kv", "put", "x", "old"]);
  return { cluster, nodes };
}

inSoak("a node that has lost its data does not found a second store while the others are away", async () => {
  const { cluster, nodes: [ann, bob, cid] } = await startStore();
  await using _ = cluster;
  for (const node of [ann, bob, cid]) await node.ok(["down"]);
  for (const folder of ["data/consensus", "logs"]) rmSync(join(bob.home, folder), { recursive: true });
  await bob.up();
  const log = () => readFileSync(join(bob.home, "logs/consensus@1.log"), "utf8");
  await until(() => /waiting: |founded a store/.test(log()), "the member to say what it does");
  expect(log()).not.toContain("founded a store");
  await cid.up();
  expect((await bob.cell(["kv", "get", "x", "--timeout", "1s"])).stderr).not.toContain("there is no key");
  await ann.up();
  await untilVoters(bob, "node-1", "node-2", "node-3");
  expect((await bob.cell(["kv", "get", "x"])).stdout).toBe("old\n");
});

inSoak("a member that is restored from a backup does not undo what was acknowledged since", async () => {
  const { cluster, nodes: [ann, bob, cid] } = await startStore();
  await using _ = cluster;
  const file = join(bob.folder, "node.backup");
  await bob.ok(["backup", file]);
  await cid.ok(["down"]);
  await ann.ok(["kv", "put", "x", "new"]);
  for (const node of [ann, bob]) await node.ok(["down"]);
  await bob.ok(["restore", file]);
  await bob.up();
  await cid.up();
  // The two that have the old value are no majority: only one of them is a member.
  const early = await cid.cell(["kv", "get", "x", "--timeout", "3s"]);
  expect(early).toMatchObject({ exit: expect.any(Number), stdout: "" });
  await ann.up();
  await untilVoters(bob, "node-1", "node-2", "node-3");
  for (const node of [ann, bob, cid]) expect((await node.cell(["kv", "get", "x"])).stdout).toBe("new\n");
});

test.each([1, 3])(
  "a backup of all members of a store, which are %d, brings it back on a new machine",
  async (count) => {
    await using machine = await StoreMachine.withMembers(count);
    await machine.ok(["kv", "put", "x", "kept"]);
    const file = join(machine.folder, "node.backup");
    await machine.ok(["backup", file]);
    await machine.ok(["down"]);
    rmSync(machine.home, { recursive: true });
    await machine.ok(["restore", file]);
    await machine.ok(["up"]);
    await machine.untilVoters(count);
    expect(await machine.cell(["kv", "get", "x"])).toEqual({ exit: 0, stdout: "kept\n", stderr: "" });
  },
);
