/** Each node has its own variables and secrets of a service that is not kept, and commands say what follows from that. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Whereabouts } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const SOURCE = "export const one = (): number => 1;\n";
const DEPLOY = ["deploy", "shop.ts", "--observe", "0"];
const SPREAD = [...DEPLOY, "--spread", "node", "--instances", "2"];

let cluster: TestCluster;
let ann: ClusterNode, bob: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {} });
  [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  ann.write("shop.ts", SOURCE);
  await bob.ok(["secret", "set", "shop", "PASSWORD", "--new"], { stdin: "hunter2" });
  await bob.deploy("shop", SOURCE, ["--env", "URL=db"]);
  await untilKnown(ann, "bob");
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

function untilKnown(node: ClusterNode, other: string, service = "shop"): Promise<unknown> {
  const isKnown = async () => (await node.ask<Whereabouts>("whereabouts", service)).deployedOn.includes(other);
  return until(isKnown, `a node to know that ${other} has ${service}`);
}

test("a spread names the variables and secrets that a further node does not get", async () => {
  const given = await ann.ok([...SPREAD, "--env", "URL=db", "--dry-run"]);
  expect(given.stderr).toContain("shop starts on ann without PASSWORD, which it has on bob");
  expect((await ann.ok(SPREAD)).stderr).toContain("shop starts on ann without PASSWORD and URL, which it has on bob");
  await untilKnown(bob, "ann");
});

test("a take-over names the variables and secrets that another node loses", async () => {
  const keep = [...DEPLOY, "--keep", "2", "--dry-run"];
  expect((await ann.ok(keep)).stderr).toContain("shop loses PASSWORD and URL, which it has on bob");
  bob.write("shop.ts", SOURCE);
  expect((await bob.ok(keep)).stderr).not.toContain("loses");
});

test("a take-over warns if it opens the service on another node", async () => {
  bob.write("closed/cell.toml", '[cell.access]\nallow = ["teller"]\n');
  await bob.ok(["deploy", bob.write("closed/shop.ts", SOURCE), "--observe", "0"]);
  const { stderr } = await ann.ok([...DEPLOY, "--keep", "2", "--dry-run"]);
  expect(stderr).toContain("shop on bob opens to every caller");
});

test("a secret and a rollback name the nodes that they do not reach", async () => {
  const warning = "shop is also deployed on bob, where nothing changes. To change it there, add --on bob";
  await ann.ok([...DEPLOY, "--env", "URL=other"]);
  expect((await ann.ok(["rollback", "shop"])).stderr).toContain(warning);
  expect((await ann.ok(["secret", "set", "shop", "KEY", "--detach"], { stdin: "k" })).stderr).toContain(warning);
});

test("a spread without a cell.toml is refused if the guards of another node cannot be read", async () => {
  const closed = await bob.json<{ package: string }>(["deploy", "closed/shop.ts", "--name", "bank", "--json"]);
  await untilKnown(ann, "bob", "bank");
  const spread = [...SPREAD, "--name", "bank", "--dry-run"];
  expect((await ann.ok(spread)).stderr).toContain("keeps [cell.access]");
  for (const { home } of [ann, bob]) rmSync(join(home, "packages", closed.package), { recursive: true, force: true });
  expect(await ann.cell(spread)).toMatchObject({ exit: 1, stderr: expect.stringContaining("cannot be read") });
});
