/**
 * Placement and moves under load, on four real agents: three from the start, and one that joins later.
 * Each test goes on where the one before has ended.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import {
  chosenNodes,
  failuresDuring,
  helloSource,
  untilKept,
  untilNodeSpecsKnown,
  untilRunning,
} from "./hello_fixture.ts";

const SSD = ['labels = { disk = "ssd" }', "capacity = 1"];

let cluster: TestCluster;
let ann: ClusterNode, bob: ClusterNode, cid: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({
    ann: { region: "eu", node: SSD },
    bob: { region: "us", node: SSD },
    cid: { region: "us", node: ['labels = { disk = "hdd" }'], network: ['preset = "wan"'] },
  });
  [ann, bob, cid] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  await untilNodeSpecsKnown([ann, bob, cid]);
  ann.write(
    "shop/cell.toml",
    '[cell]\nname = "hello"\n[cell.cluster]\nkeep = 2\nspread = "region"\nwhere = ["disk=ssd"]\n',
  );
  ann.write("shop/index.ts", helloSource("one"));
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

test("doctor names the nodes whose preset differs", async () => {
  await bob.deploy("hello", helloSource("without placement"));
  await cid.deploy("hello", helloSource("without placement, later"), ["--on", "cid", "--observe", "100ms"]);
  // The doctor passes over a node that takes more than two seconds to answer.
  const stdout = await until(async () => {
    const { stdout } = await ann.cell(["doctor"]);
    return /^warn +presets/m.test(stdout) ? stdout : undefined;
  }, "the warning of the doctor");
  expect(stdout).toMatch(/^warn +presets +the preset differs: "lan" on ann and bob; "wan" on cid$/m);
});

test("when no node fits, the error has the reason of each", async () => {
  const { exit, stderr } = await ann.cell(["deploy", "shop", "--where", "disk=nvme"]);
  expect(exit).toBe(1);
  for (const name of ["ann", "bob", "cid"]) expect(stderr).toMatch(new RegExp(`${name}.*disk=nvme`));
  expect(await ann.json(["status", "--all", "--json"])).toMatchObject({
    services: [{ name: "hello", isPinned: true, release: 2, up: 2 }],
  });
});

test("cell.toml gives a service a placement, which takes it off a node that does not fit", async () => {
  const { stderr } = await ann.ok(["deploy", "shop", "--env", "MARK=!"]);
  expect(stderr).toContain("hello is deployed on ann and bob: release 3, 2 instances up");
  await untilKept(ann, (kept) => !kept.isPinned && chosenNodes(kept).join() === "ann,bob", "the placement");
  await untilRunning(cid, ["ann:3", "bob:3"]);
  expect(await cid.call("hello", "greet")).toBe("one!");
});

test("no call is lost by a roll-out, a join, a move and a drain", async () => {
  const dee = new ClusterNode("dee", { region: "us", node: SSD });
  cluster.nodes.push(dee);
  const failures = await failuresDuring(cid, async () => {
    await bob.ok(["swap", "hello", bob.write("v2.ts", helloSource("two")), "--observe", "200ms"]);
    await dee.up();
    await dee.join(await ann.token());
    await untilNodeSpecsKnown([ann, bob, cid, dee]);
    const [, from = ""] = chosenNodes(await untilKept(ann, ({ holders }) => holders.length === 2, "two holders"));
    const to = from === "bob" ? "dee" : "bob";
    await untilRunning(ann, ["ann:4", `${from}:4`]);
    expect((await ann.ok(["move", "hello", from, to])).stderr).toContain(`hello has moved from ${from} to ${to}`);
    await untilRunning(ann, ["ann:4", `${to}:4`]);
    expect(await cluster.node(to).call("hello", "greet")).toBe("two!");
    await cid.ok(["drain", "ann"]);
    await untilRunning(ann, ["bob:4", "dee:4"]);
  });
  expect(failures).toEqual([]);
});

test("data stays on its node: move and drain refuse without --leave-data", async () => {
  await ann.ok(["drain", "ann", "--undo"]);
  await ann.ok(["scale", "hello", "1"]);
  const [from = ""] = chosenNodes(await untilKept(ann, ({ holders }) => holders.length === 1, "one holder"));
  const to = from === "ann" ? "bob" : "ann";
  cluster.node(from).write("home/data/hello/notes.txt", "milk");
  for (const args of [["move", "hello", from, to], ["drain", from]]) {
    expect(await ann.cell(args)).toMatchObject({ exit: 1, stderr: expect.stringContaining("--leave-data") });
  }
  expect((await ann.ok(["move", "hello", from, to, "--leave-data"])).stderr).toContain(`its files stay on ${from}`);
  await untilRunning(ann, [`${to}:4`]);
  expect(await Bun.file(`${cluster.node(from).home}/data/hello/notes.txt`).text()).toBe("milk");
});

test("a move to a node that does not fit, and a drain without room, are refused with the reasons", async () => {
  await ann.ok(["deploy", "shop", "--keep", "1", "--where", "region=eu"]);
  const move = await ann.cell(["move", "hello", "ann", "cid"]);
  expect(move).toMatchObject({ exit: 1, stderr: expect.stringMatching(/cid.*region=eu/) });
  const drain = await bob.cell(["drain", "ann", "--leave-data"]);
  expect(drain).toMatchObject({ exit: 1, stderr: expect.stringMatching(/bob.*region=eu[^]*cid.*region=eu/) });
});
