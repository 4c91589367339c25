/** Secrets, rollbacks and placements of services that run on another node. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import type { DeployChange, Whereabouts } from "../../../lib/service/agent_api/mod.ts";
import { ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { untilNodeSpecsKnown } from "./hello_fixture.ts";

const SOURCE = `export const seen = (): string => [process.env.MODE, process.env.A, process.env.B].join();\n`;

let cluster: TestCluster;
let ann: ClusterNode, bob: ClusterNode, cid: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {} });
  [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  ann.write("app.ts", SOURCE);
  await untilNodeSpecsKnown(cluster.nodes);
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

const deploy = (name: string, ...args: string[]) => ["deploy", "app.ts", "--name", name, "--observe", "0", ...args];

test("secrets survive a join, and change and roll back from another node", async () => {
  cluster.nodes.push(cid = new ClusterNode("cid"));
  await cid.up();
  await cid.ok(["secret", "set", "shop", "A", "--new"], { stdin: "a" });
  await cid.deploy("shop", SOURCE, ["--env", "MODE=one"]);
  await cid.join(await ann.token());
  await untilNodeSpecsKnown(cluster.nodes);
  await until(async () => await ann.ask("kept", "shop") !== null, "the cluster to adopt shop");
  await ann.ok(deploy("shop", "--on", "cid", "--env", "MODE=two"));
  await ann.ok(["secret", "set", "shop", "B"], { stdin: "b" });
  await ann.ok(["rollback", "shop"]);
  expect(await cid.call<string>("shop", "seen")).toBe("one,a,b");
  const listed = { readers: ["cid"], exposedTo: [] };
  expect(await ann.json<object>(["secret", "ls", "--on", "cid", "--json"])).toMatchObject([listed, listed]);
});

test("a placement from a node that does not run the service takes variables and secrets along", async () => {
  const preview = deploy("shop", "--keep", "3", "--env", "OTHER=1", "--unset-env", "MODE", "--dry-run", "--json");
  const { changes } = await ann.json<{ changes: DeployChange[] }>(preview);
  expect(changes).toContainEqual({ key: "env.MODE", before: "(hidden)", after: null });
  await ann.ok(deploy("shop", "--keep", "3"));
  for (const node of cluster.nodes) expect(await node.call<string>("shop", "seen")).toBe("one,a,b");
});

test("several secrets of a service change in one release, also if one of them keeps its value", async () => {
  const set = await ann.ok(["secret", "set", "shop", "--env-file", "-", "--json"], { stdin: "A=a\nB=new\nC=c\n" });
  expect(JSON.parse(set.stdout)).toMatchObject({ release: 6, up: 3 });
  expect(await bob.call<string>("shop", "seen")).toBe("one,a,new");
});

test("the placement of a role continues the options of its only node, and is refused if it has several", async () => {
  const role = ["deploy", "gateway", "--observe", "0"];
  const untilOn = (nodes: string) =>
    until(async () => (await ann.ask<Whereabouts>("whereabouts", "gateway")).deployedOn.join() === nodes, nodes);
  for (const node of [bob, cid]) await node.ok([...role, "--http", "127.0.0.1:0"]);
  await untilOn("bob,cid");
  const refused = await ann.cell([...role, "--keep", "2"]);
  expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining("still a node's own, on bob and cid") });
  await cid.ok(["rm", "gateway"]);
  await untilOn("bob");
  expect(await ann.json<object>([...role, "--keep", "3", "--json"])).toMatchObject({ up: 3, undone: null });
  const { stderr } = await ann.ok([...role, "--http", "127.0.0.1:0", "--dry-run"]);
  expect(stderr).not.toContain("adds --http");
});

test("on a node that has left, --unset-env removes a sealed variable and names it, and the secrets stay", async () => {
  await bob.ok(["leave"]);
  await until(async () => await bob.ask("kept", "shop") === null, "bob to keep nothing");
  await bob.ok(["secret", "rm", "shop", "C"]);
  const { stderr } = await bob.deploy("shop", SOURCE, ["--env", "OTHER=1", "--unset-env", "MODE", "--observe", "0"]);
  expect(stderr).toContain("removes MODE");
  expect(await bob.call<string>("shop", "seen")).toBe(",a,new");
  await bob.ok(["secret", "rm", "shop", "A"]);
  await bob.ok(["rollback", "shop"]);
  expect(await bob.call<string>("shop", "seen")).toBe("one,,new");
});
