/**
 * A service that three agents scale together. Its demand is a custom metric, so that a busy machine does not change it.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import type { ScalingReport } from "../../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { untilNodeSpecsKnown } from "./hello_fixture.ts";

let cluster: TestCluster;
let ann: ClusterNode;
let bob: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
  ann = cluster.node("ann");
  bob = cluster.node("bob");
  await untilNodeSpecsKnown(cluster.nodes);
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
});

const why = (node: ClusterNode) => node.json<ScalingReport>(["scale", "jobs", "--why", "--json"]);

/** Waits until so many instances answer; returns the most that were seen meanwhile. */
async function untilCount(count: number, observer = ann): Promise<number> {
  let seen = 0;
  let peak = 0;
  await until(async () => {
    seen = (await observer.discover("jobs")).length;
    peak = Math.max(peak, seen);
    return seen === count;
  }, () => `${count} instances, found ${seen}`);
  return peak;
}

test("a kept service grows to the cluster's maximum, on all nodes", async () => {
  ann.write("jobs/cell.toml", '[cell.biology]\nmetric = "backlog"\nmetric_target = 10\n');
  const source = ann.write("jobs/jobs.ts", "export function backlog(): number { return 100; }");
  await ann.ok(["deploy", source, "--keep", "1", "--max", "5"]);
  expect(await untilCount(5)).toBe(5);
  expect(new Set((await ann.discover("jobs")).map(({ node }) => node)).size).toBe(3);
  await until(async () => {
    const { wanted, shares } = await why(bob);
    return wanted === 5 && shares.reduce((sum, { serving }) => sum + serving, 0) === 5;
  }, "bob to want and see five");
  const { stdout } = await bob.ok(["scale", "jobs", "--why"]);
  expect(stdout).toStartWith("jobs: wanted 5, by its load: 1 to 5 in the cluster");
  for (const name of ["ann", "bob", "cid"]) expect(stdout).toMatch(new RegExp(`\\n${name} +[12] +[12] `));
});

test("any node fixes the number and frees it, also with another maximum", async () => {
  const instances = async () => (await ann.discover("jobs")).map(({ node, instance }) => `${node} ${instance}`);
  const warm = await instances();
  await bob.ok(["scale", "jobs", "2"]);
  await untilCount(2);
  expect(warm).toEqual(expect.arrayContaining(await instances()));
  expect(await why(ann)).toMatchObject({ mode: "fixed", wanted: 2, isKept: true });
  await bob.ok(["call", "nucleus", "scaleByLoad", "service=jobs", 'change={"maxReplicas":4,"rules":{}}']);
  expect(await untilCount(4)).toBe(4);
  expect(await why(ann)).toMatchObject({ mode: "auto", min: 1, max: 4 });
});

test("the others make up for a node that is lost", async () => {
  await cluster.node("cid").kill();
  await until(async () => {
    const found = await ann.discover("jobs");
    return found.length === 4 && found.every(({ node }) => node !== "cid");
  }, "four instances on ann and bob");
});
