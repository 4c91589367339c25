/** Ordinary operations on a healthy cluster log no warning. Each test continues with the cluster of the test before. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type ClusterNode, TestCluster } from "../../harness/mod.ts";
import { chosenNodes, helloSource, untilKept, untilNodeSpecsKnown } from "./hello_fixture.ts";

/** Warnings that are correct on a test machine that is overloaded, or has no sandbox. */
const ABOUT_THE_MACHINE =
  /event loop was blocked|no heartbeat for|within [\d.]+ (ms|s|min)|; trying again|holds no copy|is postponed|without a sandbox|Landlock/;

let cluster: TestCluster;
let ann: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
  ann = cluster.node("ann");
  await untilNodeSpecsKnown(cluster.nodes);
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

function warnings(): string[] {
  return cluster.nodes.flatMap(({ name, home }) => {
    const log = readFileSync(join(home, "logs/nucleus.log"), "utf8");
    expect(log).toContain("nucleus is up");
    return log.split("\n")
      .filter((line) => /\b(warn|warning|error): /.test(line) && !ABOUT_THE_MACHINE.test(line))
      .map((line) => `${name}: ${line}`);
  });
}

async function leaseOwner(): Promise<string> {
  return chosenNodes(await untilKept(ann, ({ up }) => up === 1, "one instance"))[0]!;
}

test("joining, deploying and swapping log no warning", async () => {
  await ann.ok(["deploy", "consensus", "--instances", "3"]);
  for (const word of ["one", "two"]) {
    ann.write("hello.ts", helloSource(word));
    await ann.ok(["deploy", "hello.ts", "--keep", "exactly-one"]);
    await ann.ok(["deploy", "hello.ts", "--name", "pair", "--keep", "2"]);
  }
  for (const node of cluster.nodes) expect(await node.call<string>("hello", "greet")).toBe("two");
  expect(warnings()).toEqual([]);
});

test("moving an exactly-one service and draining its node log no warning", async () => {
  const from = await leaseOwner();
  const to = from === "bob" ? "cid" : "bob";
  await ann.ok(["move", "hello", from, to]);
  await ann.ok(["drain", to]);
  await ann.ok(["drain", to, "--undo"]);
  expect(warnings()).toEqual([]);
});

test("restarting services and an agent logs no warning", async () => {
  await ann.ok(["restart", "hello"]);
  await ann.ok(["restart", "pair"]);
  await cluster.node(await leaseOwner()).ok(["restart", "nucleus"]);
  await cluster.untilAgreed();
  expect(await ann.call<string>("hello", "greet")).toBe("two");
  expect(warnings()).toEqual([]);
});
