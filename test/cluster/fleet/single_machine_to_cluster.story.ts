/** A service from a single machine into a cluster and out again. Each test goes on where the one before has ended. */
import { afterAll, expect, test } from "bun:test";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FleetStatus, InstanceStatus, KeptService } from "../../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { CRASHING_SOURCE, helloSource, untilKept, untilNodeSpecsKnown, untilRunning } from "./hello_fixture.ts";

// Placement prefers bob for nearly every name.
const cluster = TestCluster.ofHomes({
  ann: { node: ["capacity = 0.001"] },
  bob: { network: ['managers = ["ann"]'], node: ["capacity = 1000"] },
});
const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];

afterAll(() => cluster[Symbol.asyncDispose]());

const QUICKLY = ["--observe", "100ms"];

async function pidsOf(node: ClusterNode): Promise<(number | null)[]> {
  return (await node.ask<InstanceStatus[]>("instances")).map(({ pid }) => pid);
}

test("a single machine has its services in records, without a network or a store", async () => {
  await ann.up();
  await ann.deploy("hello", helloSource("one"), ["--env", "MARK=!"]);
  await ann.deploy("hello", helloSource("two"), QUICKLY);
  expect(await ann.ask<KeptService>("kept", "hello")).toMatchObject({ isPinned: true, release: 2, up: 1 });
  expect((await ann.cluster()).network).toBe(false);
  expect((await ann.status()).services.map(({ name }) => name)).toEqual(["hello"]);
});

test("a first placement whose release fails leaves the service as it was", async () => {
  await ann.deploy("shop", helloSource("shop"), ["--instances", "2"]);
  const bad = ann.write("bad.ts", CRASHING_SOURCE);
  const { exit, stderr } = await ann.cell(["deploy", bad, "--name", "shop", "--keep", "1"]);
  expect([exit, stderr]).toEqual([1, expect.stringContaining("release 2 is rolled back; release 1 goes on")]);
  expect(await ann.ask<KeptService>("kept", "shop")).toMatchObject({ isPinned: true, release: 1 });
  expect((await ann.status()).services.find(({ name }) => name === "shop")!.replicas).toBe(2);
  await ann.ok(["rm", "shop"]);
  expect((await ann.status()).services.map(({ name }) => name)).toEqual(["hello"]);
  expect((await ann.ask<FleetStatus>("fleet")).services.map(({ name }) => name)).toEqual(["hello"]);
});

test("without a network a service gets a placement, and keeps its history and its variables", async () => {
  const { stderr } = await ann.deploy("hello", helloSource("three"), ["--keep", "1", ...QUICKLY]);
  expect(stderr).toContain("release 3, 1 instance up");
  expect(await ann.call<string>("hello", "greet")).toBe("three!");
  expect((await ann.ask<InstanceStatus[]>("instances")).map(({ release }) => release)).toEqual([3]);
  await untilRunning(ann, ["ann:3"]);
  expect((await ann.cluster()).network).toBe(false);
});

test("a new agent adopts the instance, and after a power cut the first call is answered", async () => {
  const pids = await pidsOf(ann);
  await ann.killAgent();
  await ann.up();
  await untilKept(ann, ({ problems, up }) => problems.length === 0 && up === 1, "the adopted instance");
  expect(await pidsOf(ann)).toEqual(pids);
  await ann.kill();
  await ann.up();
  expect(await ann.call<string>("hello", "greet")).toBe("three!");
});

test("a restore brings back a service that was removed since the backup", async () => {
  const file = `${ann.home}.backup`;
  for (const line of [["backup", file], ["rm", "hello"], ["down"], ["restore", file]]) await ann.ok(line);
  await ann.up();
  await untilKept(ann, ({ up }) => up === 1, "the restored service");
  expect(await ann.call<string>("hello", "greet")).toBe("three!");
});

test("a node that joins gets the records, and does not take a service with data", async () => {
  ann.write("home/data/hello/notes.txt", "mine");
  await bob.up();
  await bob.join(await ann.token());
  await untilNodeSpecsKnown(cluster.nodes);
  const isSettled = ({ holders }: { holders: { node: string; hasData: boolean }[] }) =>
    holders.length === 1 && holders[0]!.node === "ann" && holders[0]!.hasData;
  await untilKept(bob, isSettled, "hello on ann alone");
  await untilRunning(bob, ["ann:3"]);
  for (const node of cluster.nodes) {
    expect(Object.values((await node.ask<FleetStatus>("fleet")).refused)).toEqual([0, 0, 0, 0, 0, 0]);
  }
});

test("a move sees a file that was written a moment ago", async () => {
  await ann.ok(["move", "hello", "ann", "bob", "--leave-data"]);
  expect(await ann.call<string>("hello", "greet")).toBe("three!");
  expect(existsSync(`${ann.home}/logs/hello@1.log`)).toBe(true);
  bob.write("home/data/hello/notes.txt", "new");
  const { exit, stderr } = await ann.cell(["move", "hello", "bob", "ann"]);
  expect([exit, stderr]).toEqual([1, expect.stringContaining('data/hello on bob, such as "notes.txt"')]);
});

test("the agent's older methods mean the cluster", async () => {
  rmSync(`${bob.home}/data/hello/notes.txt`);
  await ann.call("nucleus", "scale", "hello", "2");
  await untilRunning(ann, ["ann:3", "bob:3"]);
  await bob.call("nucleus", "stop", "hello");
  await untilRunning(ann, []);
  await ann.call("nucleus", "restart", "hello");
  await untilRunning(ann, ["ann:3", "bob:3"]);
});

test("a release that fails on the second node takes the first one back to the number that it had", async () => {
  const source = `if (process.env.CELL_HOME === ${JSON.stringify(ann.home)}) await import("./crashes.ts");\n`;
  ann.write("crashes.ts", CRASHING_SOURCE);
  const { exit, stderr } = await ann.cell(["deploy", ann.write("hello.ts", source + helloSource("four")), ...QUICKLY]);
  expect([exit, stderr]).toEqual([1, expect.stringContaining("release 4 was undone on all nodes")]);
  await untilRunning(ann, ["ann:3", "bob:3"]);
  expect((await bob.status()).services[0]!.releases.map(({ number }) => number)).toEqual([3]);
  expect(await bob.call<string>("hello", "greet")).toBe("three!");
});

test("on a node that has left, the service goes on and belongs to that node", async () => {
  await bob.ok(["leave"]);
  await until(async () => await bob.ask("kept", "hello") === null, "bob to keep nothing");
  await bob.kill();
  await bob.up();
  expect(await bob.call<string>("hello", "greet")).toBe("three!");
  await bob.ok(["rm", "hello"]);
  expect(await pidsOf(bob)).toEqual([]);
  expect(await ann.call<string>("hello", "greet")).toBe("three!");
});

test("a renamed node says who it was, and the removal of that node ends the wait for it", async () => {
  await using pair = await TestCluster.start({ dan: {}, eve: {} });
  const dan = pair.node("dan");
  const eve = pair.node("eve");
  await untilNodeSpecsKnown(pair.nodes);
  // With fewer replicas, the random ids of the three nodes would decide whether the earlier one is chosen.
  await dan.deploy("hello", helloSource("one"), ["--keep", "3", "--replace-after", "never"]);
  await eve.ok(["leave"]);
  await eve.ok(["down"]);
  const settings = join(eve.home, "node.toml");
  writeFileSync(settings, readFileSync(settings, "utf8").replace('"eve"', '"fay"'));
  await eve.up();
  const { stderr } = await eve.ok(["join", await dan.token()]);
  const [, earlier] = /cell members remove (\w+)/.exec(stderr) ?? [];
  expect(earlier).toBeDefined();
  await untilKept(dan, ({ problems }) => problems.join().includes("eve is missing"), "the earlier node");
  expect((await dan.ok(["members", "remove", earlier!])).stderr).not.toContain("warning");
  await untilKept(dan, ({ problems, up }) => problems.length === 0 && up === 3, "nothing missing");
});

test("after a machine with a new disk has joined under its name, health names the earlier node by its id", async () => {
  await using pair = await TestCluster.start({ dan: {}, eve: {} });
  const dan = pair.node("dan");
  const eve = pair.node("eve");
  await eve.kill();
  rmSync(join(eve.home, "keys"), { recursive: true });
  await Promise.all([eve.up(), pair.untilSeen(dan, "eve", "failed")]);
  await eve.join(await dan.token());
  await until(async () => (await dan.members()).length === 3, "both nodes of that name");
  expect((await dan.cell(["members", "remove", "eve"])).stderr).toContain("2 nodes have this name");
  const [, earlier] = /cell members remove (\w+)/.exec((await dan.cell(["health", "--all"])).stdout)!;
  await dan.ok(["members", "remove", earlier!]);
  await until(async () => (await dan.cell(["health", "--all"])).exit === 0, "a healthy cluster");
});
