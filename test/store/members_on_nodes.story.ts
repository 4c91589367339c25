import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { startRealisticCluster } from "../harness/realistic_cluster.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { untilVoters } from "./wait_for_voters.ts";

describe("on the home stage, or else on loopback", () => {
  test("a cluster has one store, with a member on each of three nodes; another node takes the place of one", async () => {
    await using cluster = await startRealisticCluster(4);
    const [one, two, three, four] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
    const refused = await two.cell(["deploy", "consensus", "--instances", "3"]);
    expect(refused).toMatchObject({ exit: 1, stdout: "" });
    expect(refused.stderr).toContain("founding the cluster's store: deploy it from node-1");
    expect(refused.stderr).not.toContain("starting");
    for (const node of cluster.nodes) expect((await node.ok(["status"])).stdout).not.toContain("consensus");
    const deployed = await one.cell(["deploy", "consensus", "--instances", "3"]);
    expect(deployed).toMatchObject({ exit: 0 });
    await untilVoters(four, "node-1", "node-2", "node-3");
    // A node with one member stands for it.
    for (const name of ["node-2", "node-1"]) await four.ok(["consensus", "transfer", name]);
    expect(await four.call("consensus", "write", "key=a", "value=b")).toEqual({ revision: 1 });
    // One node has lost its data, another one leaves: the rest has the store.
    await three.ok(["rm", "consensus"]);
    await untilVoters(one, "node-1", "node-2");
    await four.ok(["deploy", "consensus"]);
    await untilVoters(one, "node-1", "node-2", "node-4");
    // A machine that is switched off stays a member, and two of three cannot do without one more.
    await four.ok(["down"]);
    await cluster.untilSeen(one, "node-4", "left");
    const silent = await until(
      async () => /^.* silent .*$/m.exec((await one.ok(["consensus", "members"])).stdout)?.[0],
      "a silent member",
    );
    expect(silent).toContain(" node-4 ");
    const kept = await one.cell(["rm", "consensus", "--on", "node-2"]);
    expect(kept).toMatchObject({ exit: 1, stdout: "" });
    expect(kept.stderr).toContain("remove what is gone for good first: cell consensus remove ");
    expect(kept.stderr).toContain("consensus still runs on node-2. To end it anyway, first: cell stop consensus");
    expect(await one.call("consensus", "write", "key=a", "value=c")).toEqual({ revision: 2 });
    await one.ok(["consensus", "remove", "node-4"]);
    await untilVoters(one, "node-1", "node-2");
    await two.ok(["leave"]);
    await untilVoters(one, "node-1");
    expect(await one.call("consensus", "read", "key=a")).toMatchObject({ value: "c" });
  });
});

test("a removed node's member is warned of, and a snapshot founds the next store before any agent can write", async () => {
  await using cluster = await TestCluster.start(3);
  const [one, two, three] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  await one.ok(["deploy", "consensus", "--instances", "2"]);
  await untilVoters(one, "node-1", "node-2");
  await one.ok(["kv", "put", "a", "b"]);
  await untilNodeSpecsKnown(cluster.nodes);
  const source = "export const fence = (): number => Number(process.env.CELL_FENCE);";
  await one.deploy("only", source, ["--keep", "exactly-one", "--where", "node=node-1"]);
  const fence = await one.call<number>("only", "fence");
  await one.ok(["consensus", "snapshot", "save", "store.snapshot"]);
  await two.kill();
  expect((await one.ok(["members", "remove", "node-2"])).stderr)
    .toMatch(/warning: the store has lost 1 of its 2 members.*no majority/);

  for (const command of ["stop", "rm"]) await one.ok([command, "consensus"]);
  const restore = ["consensus", "snapshot", "restore"];
  const data = join(one.home, "data", "consensus");
  expect((await one.cell([...restore, "store.snapshot"])).stderr).toContain(`${data} is not empty`);
  renameSync(data, join(one.folder, "consensus.old"));
  expect((await three.cell([...restore, join(one.folder, "store.snapshot")])).stderr).toContain("from node-1");
  expect(await one.cell([...restore, one.write("cut.snapshot", "no snapshot")])).toMatchObject({ exit: 1 });
  expect((await one.ok([...restore, "store.snapshot"])).stderr).toContain("cell deploy consensus");
  await one.ok(["deploy", "consensus", "--instances", "3"]);
  await untilVoters(one, "node-1", "node-1", "node-3");
  expect((await three.ok(["kv", "get", "a"])).stdout).toBe("b\n");
  await until(async () => Number((await one.cell(["call", "only", "fence"])).stdout) > fence, "a greater fence");
  expect((await one.ok(["members", "remove", "node-3"])).stderr)
    .toMatch(/warning: the store has lost 1 of its 3 members.*cell consensus remove [0-9a-f]{8}\./);
});

describe("on two nodes, where each test goes on from the one before", () => {
  let cluster: TestCluster;
  let one: ClusterNode, two: ClusterNode;
  beforeAll(async () => {
    cluster = await TestCluster.start(2);
    [one, two] = cluster.nodes as [ClusterNode, ClusterNode];
  });
  afterAll(() => cluster?.[Symbol.asyncDispose]());

  test("a call of a role that no node has names the command that starts it", async () => {
    expect((await two.cell(["call", "consensus", "status"])).stderr)
      .toContain("It is a role: `cell deploy consensus` starts it. No other node");
  });

  test("a node ends members only when the store can do without them, and a refusal changes nothing", async () => {
    await one.ok(["deploy", "consensus", "--on", "node-1", "--instances", "2"]);
    await two.ok(["deploy", "consensus"]);
    await untilVoters(one, "node-1", "node-1", "node-2");
    expect((await one.cell(["consensus", "transfer", "node-1"])).stderr).toContain(
      "node-1 has 2 members: write which, ",
    );
    await two.ok(["down"]);
    await cluster.untilSeen(one, "node-2", "left");
    for (const fewer of [["scale", "consensus", "1"], ["deploy", "consensus", "--on", "node-1", "--instances", "1"]]) {
      const refused = await one.cell(fewer);
      expect(refused).toMatchObject({ exit: 1, stdout: "" });
      expect(refused.stderr).toContain("remove what is gone for good first: cell consensus remove ");
    }
    expect(await one.call("consensus", "write", "key=a", "value=b")).toEqual({ revision: 1 });
    await two.up();
    await untilVoters(one, "node-1", "node-1", "node-2");
    await one.ok(["scale", "consensus", "1"]);
    await untilVoters(one, "node-1", "node-2");
    expect(await one.call("consensus", "read", "key=a")).toMatchObject({ value: "b" });
  });

  test("a cluster is not healthy while its store has no majority, and each of its nodes is", async () => {
    const untilHealth = (exit: number) =>
      until(async () => {
        const health = await one.cell(["health", "--all"]);
        return health.exit === exit ? health : undefined;
      }, `health --all to exit with ${exit}`);
    await untilHealth(0);
    await two.ok(["down"]);
    await cluster.untilSeen(one, "node-2", "left");
    const line = "consensus: no majority: 1 of 2 members answers";
    const { stdout, stderr } = await untilHealth(1);
    expect([stdout, stderr]).toEqual([expect.stringContaining(`node node-1: ${line}`), ""]);
    // The agent omits the warning if the store is slow to answer.
    await until(async () => (await one.ok(["health"])).stderr.includes(`warn: ${line}`), "health to warn of the store");
    await two.up();
    await untilHealth(0);
  });

  test("a node that has not heard of the founding node since its start makes no store of a snapshot", async () => {
    await two.ok(["rm", "consensus"]);
    await untilVoters(one, "node-1");
    rmSync(join(two.home, "data", "consensus"), { recursive: true, force: true });
    const snapshot = join(one.folder, "store.snapshot");
    await one.ok(["consensus", "snapshot", "save", snapshot]);
    await two.ok(["down"]);
    await one.kill();
    await two.up();
    expect(await two.cell(["consensus", "snapshot", "restore", snapshot]))
      .toMatchObject({ exit: 1, stderr: expect.stringContaining("founding the cluster's store") });
  });
});
