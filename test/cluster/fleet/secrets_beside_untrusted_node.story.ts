/** A node with secrets beside one that is not its manager. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import type { FleetStatus, SecretStatus } from "../../../lib/service/agent_api/mod.ts";
import { inSoak } from "../../../lib/base/testing/mod.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { helloSource, untilKept, untilNodeSpecsKnown } from "./hello_fixture.ts";

/** It shows the secret in capitals, because the log hides the value itself. */
const FAILING = `${helloSource("bad")}throw new Error("cannot connect to " + process.env.MARK?.toUpperCase());\n`;
const QUICKLY = ["--name", "hello", "--observe", "100ms"];

let cluster: TestCluster;
let ann: ClusterNode, bob: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({
    ann: { network: ['managers = ["ann"]'] },
    bob: {},
  });
  [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  for (const node of cluster.nodes) node.write("good.ts", helloSource("is "));
  ann.write("bad.ts", FAILING);
  await untilNodeSpecsKnown(cluster.nodes);
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

const secretsAt = (node: ClusterNode) => node.ask<SecretStatus[]>("secrets", "hello");
const keepOnAnn = (file: string) => ["deploy", file, "--keep", "1", "--where", "node=ann", ...QUICKLY];

test("secrets that are set at once all wait, also after a first release has failed", async () => {
  await Promise.all(["A", "B", "MARK"].map((name) => ann.ask("setSecrets", "hello", [{ name, value: "Hunter2" }])));
  expect(await ann.cell(keepOnAnn("bad.ts")))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining("cannot connect to HUNTER2") });
  await ann.ok(keepOnAnn("good.ts"));
  expect((await secretsAt(ann)).map(({ name }) => name).sort()).toEqual(["A", "B", "MARK"]);
});

test("a failed deploy keeps the secret that was just changed, and its last lines stay on their node", async () => {
  await ann.ask("setSecrets", "hello", [{ name: "MARK", value: "Hunter3" }]);
  expect(await ann.cell(["deploy", "bad.ts", ...QUICKLY]))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining("cannot connect to HUNTER3") });
  expect(await ann.call<string>("hello", "greet")).toBe("is Hunter3");
  const kept = await untilKept(bob, ({ undone }) => undone?.release === 4, "the undone release");
  expect(JSON.stringify(kept)).not.toMatch(/hunter/i);
});

test("a deploy says that a node holds no copy of its package, and that node does not fetch one", async () => {
  const { stdout, stderr } = await bob.ok(["deploy", "good.ts", "--name", "other", "--keep", "1", "--json"]);
  expect(existsSync(join(ann.home, "packages", JSON.parse(stdout).package))).toBe(false);
  expect(stderr).toMatch(/warning: other: its package is on 1 of 2 nodes.*\n {2}ann: .*not among the managers/);
});

test("a new service does not get the secrets of a removed one", async () => {
  await ann.ok(["rm", "hello", "--yes"]);
  await ann.ok(keepOnAnn("good.ts"));
  expect(await secretsAt(ann)).toEqual([]);
});

inSoak(
  "a service keeps its secrets and their readers when a node that is no manager has replaced its records",
  async () => {
    const keep = ["deploy", "good.ts", "--name", "shop", "--keep", "1"];
    await bob.ok(["down"]);
    await ann.ask("setSecrets", "shop", [{ name: "MARK", value: "Hunter4" }]);
    await ann.ok([...keep, "--where", "node=ann"]);
    await ann.ok(["down"]);
    await bob.up();
    await bob.ok([...keep, "--where", "node=bob"]);
    await ann.up();
    await until(async () => {
      const { services } = await ann.ask<FleetStatus>("fleet");
      return services.some(({ name, conflicts }) => name === "shop" && conflicts.length > 0);
    }, "ann to hear of the records of bob");
    await ann.ok([...keep, "--where", "node=ann"]);
    expect(await ann.call<string>("shop", "greet")).toBe("is Hunter4");
    expect(await ann.ask("secrets", "shop")).toMatchObject([{ name: "MARK", readers: ["ann"] }]);
  },
);

test("the file of a recovery key stays when the key has become a holder in spite of an error", async () => {
  mkdirSync(join(ann.home, `keys/roots-${(await ann.cluster()).cluster}.bin`));
  expect(await ann.cell(["members", "recovery", "key.txt"]))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining("may have become an authority") });
  expect(existsSync(join(ann.folder, "key.txt"))).toBe(true);
});
