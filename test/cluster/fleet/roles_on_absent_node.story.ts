/** Roles whose only node was shut down in order. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { helloSource, untilKept, untilNodeSpecsKnown } from "./hello_fixture.ts";

let cluster: TestCluster;
let ann: ClusterNode, bob: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {} });
  [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  await untilNodeSpecsKnown(cluster.nodes);
  await ann.ok(["deploy", "consensus"]);
  await ann.ok(["deploy", "gateway", "--http", "0", "--consul", "false", "--dns", "false"]);
  await bob.deploy("hello", helloSource("one"), ["--keep", "exactly-one", "--where", "node=bob", "--observe", "100ms"]);
  await ann.ok(["down"]);
  await cluster.untilSeen(bob, "ann", "left");
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

const away = (role: string): string => `${role} is deployed on ann, which is away`;

test("a call of the role is UNAVAILABLE, and names the node", async () => {
  for (const [command, role] of [["call gateway status", "gateway"], ["kv get color", "consensus"]] as const) {
    expect(await bob.cell(command.split(" ")), command)
      .toMatchObject({ exit: 3, stderr: `error: UNAVAILABLE: ${away(role)}\n` });
  }
  expect((await bob.cell(["call", "vivaldi", "stats"])).stderr).toContain("No other node of the cluster has it");
});

test("an exactly-one service names the node of the store", async () => {
  await untilKept(bob, ({ problems }) => problems.join().includes(away("consensus")), "the node of the store");
  expect((await bob.cell(["status", "--all"])).stdout).not.toContain("makes one");
});

test("a role that was removed is unknown again", async () => {
  await ann.up();
  await cluster.untilAgreed();
  await untilKept(bob, ({ up }) => up === 1, "the instance");
  await ann.ok(["rm", "gateway"]);
  const isUnknown = async () => (await bob.cell(["call", "gateway", "status"])).stderr.includes("no service named");
  await until(isUnknown, "an unknown gateway");
});
