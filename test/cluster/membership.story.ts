import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { TestCluster, until } from "../harness/mod.ts";

/** Three nodes. Each of their tests but the last leaves all of them alive. */
let cluster: TestCluster;
beforeAll(async () => void (cluster = await TestCluster.start(3)));
afterAll(() => cluster?.[Symbol.asyncDispose]());

test(
  "the nodes know each other; one that is killed has failed for all others, and is back when it is started again",
  async () => {
    const [one, two, three] = cluster.nodes;
    for (const node of cluster.nodes) {
      const members = await node.members();
      expect(members.map(({ name }) => name)).toEqual(cluster.nodes.map(({ name }) => name));
      expect(members.filter(({ isSelf }) => isSelf).map(({ name }) => name)).toEqual([node.name]);
    }
    await three!.kill();
    for (const node of [one!, two!]) await cluster.untilSeen(node, "node-3", "failed");
    await three!.up();
    await cluster.untilAgreed();
  },
);

test("a node that leaves has left, not failed, and comes back without a token", async () => {
  const [one, two, three] = cluster.nodes;
  await two!.call("nucleus", "leave");
  for (const node of [one!, three!]) await cluster.untilSeen(node, "node-2", "left");
  expect((await two!.cluster()).network).toBe(false);
  expect((await two!.members()).map(({ name }) => name)).toEqual(["node-2"]);
  await two!.call("nucleus", "join");
  await cluster.untilAgreed();
});

test("who follows a service hears that a node which has it answers nobody, and that it is back", async () => {
  const [one, two] = cluster.nodes;
  await two!.deploy("hello", "export function greet(name: string): string {\n  return name;\n}\n");
  await until(async () => (await one!.discover("hello")).length === 1, "the instance to be known");
  const watching = one!.start(["discover", "hello", "--watch", "--json"]);
  const told = (): (boolean | undefined)[] =>
    watching.stdout.split("\n").slice(0, -1).map((line) => JSON.parse(line)[0]?.isSilent);
  await watching.until(() => told().length > 0, "what there is");
  two!.freeze();
  await watching.until(() => told().at(-1) === true, "the suspicion");
  two!.thaw();
  await watching.until(() => told().length > 2 && told().at(-1) === undefined, "its end");
  await watching.kill();
  await two!.ok(["rm", "hello"]);
  await cluster.untilAgreed();
});

test(
  "a node that was removed is shut out of everything, for good, and comes back with a new token as another node",
  async () => {
    const [one, two, three] = cluster.nodes;
    const idBefore = (await three!.cluster()).nodeId;
    await one!.call("nucleus", "removeMember", "node-3");
    for (const node of [one!, two!]) await cluster.untilSeen(node, "node-3", "gone");
    await until(async () => !(await three!.cluster()).network, "the removed node to turn its network off");
    const back = await three!.cell(["call", "nucleus", "join"]);
    expect(back.exit).not.toBe(0);
    await three!.join(await one!.token());
    await cluster.untilAgreed();
    expect((await three!.cluster()).nodeId).not.toBe(idBefore);
  },
);

test(
  "an agent that goes down says goodbye, and one that is replaced by its new binary stays a member",
  async () => {
    const [one, two] = cluster.nodes;
    await two!.ok(["restart", "nucleus"]);
    await cluster.untilSeen(one!, "node-2", "alive");
    await until(async () => (await two!.members()).length === 3, "the new agent to know its cluster");
    // It may have been suspected while it was away for a moment.
    const state = (await one!.members()).find(({ name }) => name === "node-2")?.state;
    expect(["alive", "suspect"]).toContain(state ?? "gone");
    await cluster.untilAgreed();
    await two!.ok(["down"]);
    await cluster.untilSeen(one!, "node-2", "left");
    await two!.up();
    await cluster.untilAgreed();
  },
);

test(
  "what a node knows of its cluster is whole after a crash at any time, and its agent starts without it",
  async () => {
    const [one, two] = cluster.nodes;
    for (let crash = 0; crash < 5; crash++) {
      await two!.kill();
      await two!.up();
    }
    await cluster.untilAgreed();
    await one!.ok(["down"]);
    one!.write("home/keys/cluster.json", "{");
    await one!.up();
    const status = await one!.cell(["call", "nucleus", "createToken", "{}"]);
    expect(status.stderr).toContain("cluster.json");
    await cluster.untilSeen(two!, "node-1", "left");
  },
);

test("a node that is removed while it is off is not kept among the addresses to dial", async () => {
  await using pair = await TestCluster.start({ one: {}, two: {} });
  const one = pair.node("one");
  const two = pair.node("two");
  const { address } = (await two.members()).find(({ isSelf }) => isSelf)!;
  const isKept = () => readFileSync(`${one.home}/keys/cluster.json`, "utf8").includes(`/${address.split(":")[1]}"`);
  await until(isKept, "one to remember two");
  await two.ok(["down"]);
  await one.ok(["restart", "nucleus"]);
  await one.ok(["members", "remove", "two"]);
  await one.ok(["down"]);
  expect(isKept()).toBe(false);
});

test("a node that is no holder, and no manager of one, makes no tokens and removes no nodes", async () => {
  await using pair = await TestCluster.start({ one: { network: ["managers = []"] }, two: {} });
  const two = pair.node("two");
  for (const args of [["token", "create"], ["members", "remove", "f".repeat(32)], ["members", "promote", "two"]]) {
    const stderr = expect.stringContaining("Node one does not have two among the managers");
    expect(await two.cell(args)).toMatchObject({ exit: 1, stdout: "", stderr });
  }
  await pair.untilAgreed();
});
