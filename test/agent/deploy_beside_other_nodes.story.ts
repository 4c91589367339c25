/** A role is each node's own. Commands print the same outcome for it as for a service, and name the nodes that they miss. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import type { Whereabouts } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const DEPLOY = ["deploy", "gateway", "--http", "127.0.0.1:0", "--observe", "0"];
const SPREAD = [...DEPLOY, "--spread", "node", "--instances", "2"];

let cluster: TestCluster;
let ann: ClusterNode;
let bob: ClusterNode;
let fields: string[];

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {} });
  ann = cluster.node("ann");
  bob = cluster.node("bob");
  ann.write("shop.ts", "export const one = (): number => 1;\n");
  fields = Object.keys(await ann.json<object>(["deploy", "shop.ts", "--json"])).sort();
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

test("a role on one node or on several has the outcome of a service", async () => {
  const alone = await ann.json<object>([...DEPLOY, "--json"]);
  expect(alone).toMatchObject({ action: "created", up: 1, nodes: [{ node: "ann", state: "up", release: 1 }] });
  const both = await ann.json<object>([...SPREAD, "--json"]);
  expect(both).toMatchObject({ wanted: 2, up: 2, skipped: [], nodes: [{ node: "ann" }, { node: "bob" }] });
  for (const outcome of [alone, both]) expect(Object.keys(outcome).sort()).toEqual(fields);
  expect((await ann.ok(SPREAD)).stderr).toContain("gateway is deployed on bob: release 1, 1 instance up");
  const isKnown = async () => (await ann.ask<Whereabouts>("whereabouts", "gateway")).deployedOn.includes("bob");
  await until(isKnown, "ann to know that bob has the gateway");
});

test("a release that fails on a node is undone there, and is printed all the same", async () => {
  const broken = ["--env", "GATEWAY_HTTP=nonsense", "--json"];
  const failed = await ann.cell(["deploy", "gateway", "--spread", "node", "--instances", "2", ...broken]);
  expect(failed).toMatchObject({ exit: 1, stderr: expect.stringContaining("lacks its new release on") });
  expect(JSON.parse(failed.stdout)).toMatchObject({ undone: { release: 2 }, skipped: { length: 2 }, up: 2 });
});

test("a secret and a rollback name the nodes that they do not reach", async () => {
  const warning = "gateway is also deployed on bob, where nothing changes. To change it there, add --on bob";
  await ann.ok([...DEPLOY, "--env", "URL=other"]);
  const back = await ann.ok(["rollback", "gateway", "--json"]);
  expect(back.stderr).toContain(warning);
  expect(JSON.parse(back.stdout)).toMatchObject({ again: 1, up: 1, undone: null, nodes: [{ node: "ann" }] });
  expect((await ann.ok(["secret", "set", "gateway", "KEY"], { stdin: "k" })).stderr).toContain(warning);
});

test("a placement names the nodes whose settings of a role it replaces", async () => {
  const { stderr } = await ann.ok([...DEPLOY, "--keep", "2", "--dry-run"]);
  expect(stderr).toContain("gateway loses the options and secrets that it has only on bob");
});

test("a service with a placement does not replace what another node has as its own", async () => {
  await bob.ok(["rm", "gateway"]);
  bob.write("shop.ts", "export const one = (): number => 1;\n");
  const refused = await bob.cell(["deploy", "shop.ts", "--name", "gateway", "--keep", "1"]);
  expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining("gateway on ann does not belong to") });
});
