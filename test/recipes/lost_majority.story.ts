import { expect, test } from "bun:test";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { untilVoters } from "../store/wait_for_voters.ts";
import { advice, recipe, type } from "./manual.ts";
import { clusterWithStore, nextFence, valueOf } from "./store_probes.ts";

const RECOVER = recipe("cluster/store-members", "When a majority is gone for good");
const FENCE = "export const fence = (): number => Number(process.env.CELL_FENCE);";

test.concurrent("one command recovers a store without its founder, and the lost majority joins it later", async () => {
  await using cluster = await clusterWithStore(4);
  const [one, two, three, four] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
  await expect(type(four, RECOVER)).rejects.toThrow("it has a majority");
  await untilNodeSpecsKnown(cluster.nodes);
  await four.deploy("only", FENCE, ["--keep", "exactly-one", "--where", "node=node-4"]);
  // The survivor misses the last writes and fences.
  await three.ok(["stop", "consensus"]);
  await one.ok(["kv", "put", "color", "lost"]);
  const fence = await nextFence(one);
  await Promise.all([one.kill(), two.kill()]);
  await expect(type(four, RECOVER)).rejects.toThrow("cell restart consensus --on node-3");
  await three.ok(["restart", "consensus"]);

  const interrupted = four.start(["consensus", "recover"]);
  await interrupted.until(() => interrupted.stderr.includes("waiting"), "the recovery to begin");
  await interrupted.kill();
  const { stderr } = await type(four, RECOVER);
  expect(stderr).toContain("the copy on node-3: writes that only node-1 and node-2 had are lost");
  await untilVoters(four, "node-3", "node-4");
  expect((await type(three, RECOVER)).stderr).toContain("recovered already");
  expect(await valueOf(four, "color")).toBe("blue");
  expect(await nextFence(three)).toBeGreaterThan(fence);
  await until(async () => Number((await three.cell(["call", "only", "fence"])).stdout) > fence, "a greater fence");

  await Promise.all([one.up(), two.up()]);
  expect(await valueOf(one, "color")).toBe("blue");
  await two.ok(["kv", "put", "color", "green", "--timeout", "1m"]);
  expect(await valueOf(four, "color")).toBe("green");
  await untilVoters(one, "node-1", "node-2", "node-3", "node-4");
  expect(readdirSync(join(one.home, "data/consensus")).join()).toContain("member-1-replaced-");

  await two.kill();
  await type(one, advice("cluster/store-members", "How many", "its machine is gone for good"), { MEMBER: "node-2" });
  await untilVoters(one, "node-1", "node-3", "node-4");

  // The recovery has given this member another folder. Its backup takes its place all the same.
  for (const line of ["backup three.backup", "down", "restore three.backup", "up"]) await three.ok(line.split(" "));
  await until(async () => (await three.cell(["consensus", "status"])).stdout.includes("follower"), "the new member");
  await untilVoters(one, "node-1", "node-3", "node-4");
}, 180_000);

test.concurrent.each(["node-1", "node-3"])("the recipe by hand works on %s, the only survivor", async (name) => {
  await using cluster = await clusterWithStore(3);
  const survivor = cluster.node(name);
  const fences = [await nextFence(survivor)];
  const lost = cluster.nodes.filter((node) => node !== survivor);
  await Promise.all(lost.map((node) => node.kill()));
  for (const node of lost) await cluster.untilSeen(survivor, node.name, "failed");
  const lines = recipe("cluster/store-members", "By hand");
  await type(survivor, lines);
  expect(await valueOf(survivor, "color")).toBe("blue");
  fences.push(await nextFence(survivor));

  const end = lines.slice(1, 4);
  if (name === "node-1") {
    await type(survivor, end, { "consensus.old": "second.old" });
    const refused = await survivor.cell(["deploy", "consensus"]);
    expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining("on a node that is away: node-") });
    for (const node of lost) await survivor.ok(["members", "remove", node.name]);
    expect((await survivor.ok(["deploy", "consensus"])).stderr).toContain("the store is new and has no keys");
  } else await type(survivor, [...end, lines[4]!, "cell deploy consensus"], { "consensus.old": "second.old" });
  fences.push(await nextFence(survivor));
  expect(fences[1]).toBeGreaterThan(fences[0]!);
  expect(fences[2]).toBeGreaterThan(fences[1]!);
}, 180_000);

test.concurrent("a snapshot takes the place of the only member, whose log is damaged", async () => {
  await using cluster = await TestCluster.start(1);
  const node = cluster.node("node-1");
  await node.ok(["deploy", "consensus"]);
  await node.ok(["kv", "put", "color", "blue"]);
  await type(node, recipe("cluster/store", "Backups").slice(0, 1));
  const fence = await nextFence(node);
  await node.kill();
  const log = join(node.home, "data/consensus/member-1/0000000001.log");
  writeFileSync(log, readFileSync(log).fill(0xff, 20, 24));
  await node.up();
  await until(
    async () => (await node.cell(["consensus", "status"])).stderr.includes("damaged"),
    "the damage to be found",
  );
  await expect(type(node, RECOVER)).rejects.toThrow("cell consensus recover FILE");
  await type(node, recipe("cluster/store-members", "When no member has a copy"));
  expect(await valueOf(node, "color")).toBe("blue");
  expect(await nextFence(node)).toBeGreaterThan(fence);
}, 180_000);

test.concurrent(
  "a deploy founds no empty store while the only member is away, and its member joins that one later",
  async () => {
    await using cluster = await TestCluster.start(2);
    const [one, two] = cluster.nodes as [ClusterNode, ClusterNode];
    await one.ok(["deploy", "consensus", "--instances", "2"]);
    await untilVoters(one, "node-1", "node-2");
    await one.ok(["kv", "put", "color", "blue"]);
    await one.ok(["rm", "consensus"]);
    await untilVoters(two, "node-2");
    rmSync(join(one.home, "data/consensus"), { recursive: true, force: true });
    await two.ok(["down"]);
    await cluster.untilSeen(one, "node-2", "left");
    expect(await one.cell(["deploy", "consensus"])).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining("away: node-2"),
    });
    await two.up();
    await untilVoters(one, "node-1", "node-2");
    expect(await valueOf(one, "color")).toBe("blue");
  },
  180_000,
);

test.concurrent("a snapshot takes the place of a store that ran only on the lost founder", async () => {
  await using cluster = await TestCluster.start(2);
  const [one, two] = cluster.nodes as [ClusterNode, ClusterNode];
  await one.ok(["deploy", "consensus"]);
  await one.ok(["kv", "put", "color", "blue"]);
  await untilVoters(two, "node-1");
  await type(two, recipe("cluster/store", "Backups").slice(0, 1));
  const fence = await nextFence(one);
  await one.ok(["down"]);
  await cluster.untilSeen(two, "node-1", "left");
  const missing = await two.cell(["kv", "get", "color"]);
  expect(missing).toMatchObject({ exit: 3, stderr: expect.stringContaining("deployed on node-1, which is away") });

  const { stderr } = await type(two, recipe("cluster/store-members", "When no member has a copy"));
  expect(stderr).toMatch(/the snapshot also replaces any copy on a node that is off: node-1\..*\nwaiting/);
  expect(await valueOf(two, "color")).toBe("blue");
  expect(await nextFence(two)).toBeGreaterThan(fence);
  await one.up();
  await untilVoters(two, "node-1", "node-2");
}, 180_000);
