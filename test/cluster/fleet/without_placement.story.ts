/** A service without placement, on three real agents. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { KeptService, ScalingReport, SecretStatus } from "../../../lib/service/agent_api/mod.ts";
import { ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { untilNodeSpecsKnown } from "./hello_fixture.ts";

setDefaultTimeout(120_000);

const QUICK = ["--observe", "0s"];

let cluster: TestCluster;
let ann: ClusterNode, bob: ClusterNode, cid: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
  ann = cluster.node("ann");
  bob = cluster.node("bob");
  cid = cluster.node("cid");
  await untilNodeSpecsKnown(cluster.nodes);
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

function source(version: string): string {
  return `import { writeFileSync } from "node:fs";
export function settings(): string { return ["${version}", process.env.COLOR, process.env.TOKEN].join(); }
export function save(): void { writeFileSync("notes.txt", "first"); }
`;
}

async function instances(): Promise<string[]> {
  const { holders } = await ann.ask<KeptService>("kept", "hello");
  return holders.map(({ node, up, release }) => `${up} of release ${release} on ${node}`);
}

async function readers(): Promise<string[]> {
  return (await ann.json<SecretStatus[]>(["secret", "ls", "hello", "--json"])).flatMap((secret) => secret.readers);
}

test("it stays on its first node, which alone has its code and its secrets", async () => {
  await ann.deploy("hello", source("v1"), [...QUICK, "--env", "COLOR=red"]);
  await ann.ok(["secret", "set", "hello", "TOKEN"], { stdin: "hush" });
  await bob.deploy("hello", source("v2"), QUICK);
  expect(await instances()).toEqual(["1 of release 3 on ann"]);
  expect(await cid.call<string>("hello", "settings")).toBe("v2,red,hush");
  expect(await readers()).toEqual(["ann"]);
  const { releases } = await ann.ask<KeptService>("kept", "hello");
  expect(releases.filter((release) => existsSync(join(cid.home, "packages", release.package)))).toEqual([]);
});

test("--on adds a node, and a deploy and a rollback reach both", async () => {
  await ann.deploy("hello", source("v2"), [...QUICK, "--on", "bob", "--instances", "2"]);
  expect(await readers()).toEqual(["ann", "bob"]);
  await cid.deploy("hello", source("v3"), QUICK);
  await cid.ok(["rollback", "hello"]);
  await until(async () => (await instances()).join() === "1 of release 5 on ann,2 of release 5 on bob", "both nodes");
  expect(await bob.call<string>("hello", "settings")).toBe("v2,red,hush");
});

test("--on stops, restarts and removes it on one node", async () => {
  await ann.ok(["stop", "hello", "--on", "bob"]);
  expect(await instances()).toEqual(["1 of release 5 on ann", "0 of release 5 on bob"]);
  expect((await ann.ok(["restart", "hello", "--on", "bob"])).stderr).toContain("restarted, 2 instances up on bob");
  expect(await ann.cell(["stop", "hello", "--on", "cid"]))
    .toMatchObject({ exit: 3, stderr: expect.stringContaining("not deployed on cid, but on ann and bob") });
  await ann.ok(["rm", "hello", "--on", "bob"]);
  expect(await instances()).toEqual(["1 of release 5 on ann"]);
});

test("a node that returns brings its newer code, but no older secret", async () => {
  await ann.deploy("pair", source("v1"), QUICK);
  await ann.ok(["secret", "set", "pair", "TOKEN"], { stdin: "old" });
  await ann.deploy("pair", source("v1"), [...QUICK, "--on", "cid"]);
  await cid.ok(["leave"]);
  await ann.cell(["secret", "set", "pair", "TOKEN"], { stdin: "new" });
  await until(async () => await ann.call<string>("pair", "settings") === "v1,,new", "the new secret");
  await cid.deploy("pair", source("v2"), QUICK);
  await cid.ok(["join"]);
  for (const node of [ann, cid]) {
    await until(async () => await node.call<string>("pair", "settings") === "v2,,new", `both on ${node.name}`);
  }
});

test("a rebooted node lists its services before it has heard from the others", async () => {
  await ann.kill();
  expect((await ann.ok(["up"])).stderr).toContain("2 services");
  await until(async () => (await instances()).join() === "1 of release 5 on ann", "hello to be back");
});

test("once it has data, --on is refused with the file's name", async () => {
  await ann.call("hello", "save");
  const { exit, stderr } = await ann.cell(["deploy", "hello.ts", "--on", "cid"]);
  expect(exit).toBe(1);
  for (const part of ['"notes.txt"', "[cell.data]", "disposable"]) expect(stderr).toContain(part);
  expect(await instances()).toEqual(["1 of release 5 on ann"]);
});

test("a drain leaves it alone, and --keep hands its placement to the cluster", async () => {
  await ann.ok(["drain", "ann"]);
  expect(await instances()).toEqual(["1 of release 5 on ann"]);
  await ann.ok(["drain", "ann", "--undo"]);
  await ann.ok(["deploy", "hello.ts", "--keep", "1", ...QUICK]);
  const kept = await ann.ask<KeptService>("kept", "hello");
  expect([kept.isPinned, kept.waitsFor]).toEqual([undefined, "ann"]);
});

test("a machine that joins keeps its scaling rules and its earlier releases, and shares no name by accident", async () => {
  const dan = new ClusterNode("dan");
  cluster.nodes.push(dan);
  await dan.up();
  await ann.deploy("twin", source("of ann"), QUICK);
  await dan.deploy("twin", source("of dan"), QUICK);
  await dan.deploy("solo", source("v1"), [...QUICK, "--env", "COLOR=red"]);
  await dan.ok(["secret", "set", "solo", "TOKEN"], { stdin: "hush" });
  dan.write("cell.toml", '[cell.biology]\ncpu_target = "90%"\nmax_replicas = 2\n');
  await dan.deploy("solo", source("v2"), QUICK);
  const rules = async () => (await dan.ask<ScalingReport>("scaling", "solo")).rules;
  const before = await rules();
  expect(before).not.toEqual({});
  await dan.join(await ann.token());
  await until(async () => await ann.ask<KeptService | null>("kept", "solo") !== null, "the adoption");
  expect(await rules()).toEqual(before);
  await dan.ok(["rollback", "solo"]);
  expect(await ann.call<string>("solo", "settings")).toBe("v1,red,hush");

  expect(await ann.cell(["deploy", "twin.ts", "--keep", "2"]))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining("it would replace another twin on dan") });
  expect(await ann.cell(["move", "twin", "ann", "dan"]))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining("dan has another service of this name") });
  expect((await ann.ok(["status", "--all"])).stdout).toContain("dan has a service of this name as its own");
  await dan.ok(["rm", "twin"]);
  expect(await ann.call<string>("twin", "settings")).toBe("of ann,,");

  await ann.ok(["deploy", "twin.ts", "--on", "dan", ...QUICK]);
  await dan.ok(["down"]);
  await until(
    async () => (await ann.ask<KeptService>("kept", "solo")).holders[0]!.state === "missing",
    "dan to be missed",
  );
  for (const command of [["rollback", "solo"], ["deploy", ann.write("solo.ts", source("v3"))]]) {
    expect((await ann.cell(command)).stderr).toContain("its code and its secrets are only on dan");
  }
  await ann.ok(["members", "remove", "dan"]);
});

test("after a node is removed, its services can be scaled and deployed anew", async () => {
  await ann.ok(["scale", "twin", "2"]);
  expect(await ann.ask<KeptService>("kept", "twin")).toMatchObject({ up: 2 });
  expect((await ann.cell(["deploy", ann.write("solo.ts", source("v1"))])).stderr).toContain(
    "without them: cell rm solo",
  );
  expect(await ann.cell(["secret", "ls"])).toMatchObject({ stdout: expect.stringContaining("hello") });
  await ann.ok(["rm", "solo", "--yes"]);
  await ann.deploy("solo", source("v3"), [...QUICK, "--env", "COLOR=blue"]);
  expect(await ann.call<string>("solo", "settings")).toBe("v3,blue,");
});

test("[cell.data] from a node that does not run it keeps its variables", async () => {
  bob.write("cell.toml", "[cell.data]\ncopies = 2\n");
  await bob.deploy("solo", source("v4"), QUICK);
  expect(await bob.call<string>("solo", "settings")).toBe("v4,blue,");
});
