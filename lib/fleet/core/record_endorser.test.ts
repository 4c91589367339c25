import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";
import { withHello } from "./testing/hello_service_fixture.ts";
import { packageOf, type SimulatedAgent } from "./testing/simulated_agent.ts";

type Four = [SimulatedAgent, SimulatedAgent, SimulatedAgent, SimulatedAgent];

const ANN_ONLY = { managers: ["ann"] };

test("a node that fails on a finished release while it is cut off undoes it nowhere else", () => {
  const { world, holders: [ann] } = withHello({ nodes: 3 }, { keep: "every-node" });
  const late = world.byId(ann!.core.plan("hello")!.live.findLast((id) => id !== ann!.id)!);
  ann!.keep("hello", "v2");
  world.run(1.5 * SECOND);
  late.crash();
  world.settle();
  world.gossip.network.partition([[late.gossip.address]]);
  world.isBroken = (sha256) => sha256 === packageOf("v2");
  late.start();
  world.until(() => late.core.plan("hello")!.code.phase === "undone", "the late node undoes it");
  world.isBroken = () => false;
  world.gossip.network.heal();
  world.settle();
  expect(world.running("hello")).toEqual(["ann v2", "bob v2", "cid v2"]);
});

test("a substitute's signature starts no code on a node that refuses the author, also on one that joins later", () => {
  const world = new SimulatedFleet({ nodes: [{}, ANN_ONLY, {}, ANN_ONLY], later: 1 });
  const [ann, , cid, dan] = world.nodes as Four;
  cid.keep("hello", "guest", { keep: "every-node" });
  world.settle();
  world.expel(cid);
  dan.start();
  world.settle();
  expect(dan.core.records.table.get("code", "hello")).toMatchObject({ writer: ann.id, author: { name: "cid" } });
  expect(world.running("hello")).toEqual(["ann guest"]);
});

test("naming a manager as the author makes no node obey the signer", () => {
  const { world } = withHello({ nodes: [ANN_ONLY, ANN_ONLY, {}] }, { keep: "every-node" });
  const [ann, , cid] = world.nodes as Four;
  const record = cid.core.records.table.get("code", "hello")!;
  const releases = [{ ...record.body.releases[0]!, id: world.newId(), package: packageOf("guest") }];
  cid.core.records.endorse({ ...record, clock: record.clock + 1 }, { ...record.body, releases });
  world.run(10 * SECOND);
  world.settle();
  expect(world.starts.filter(({ node }) => node !== "cid")).toEqual([]);
  expect(ann.changes.require("hello").releases[0]!.package).toBe(packageOf("v1"));
});

test.each([["v2", [2, 1]], ["bad", [1]]])(
  "the author takes %s back from a substitute that it does not obey",
  (word, numbers) => {
    const { world } = withHello({ nodes: [{ ...ANN_ONLY, capacity: 0 }, {}, {}] }, { keep: 2 });
    const [ann, bob] = world.nodes as Four;
    ann.keep("hello", word);
    world.until(() => bob.core.plan("hello")!.code.lastNumber === 2, "the release is out");
    ann.crash();
    world.until(() => bob.core.plan("hello")!.code.phase !== "rolling", "a substitute ends the roll-out");
    ann.start();
    world.settle();
    expect(ann.changes.require("hello").releases.map(({ number }) => number)).toEqual(numbers);
  },
);

test("a node that is cut off from the replica nodes cannot change a service against their managers", () => {
  const world = new SimulatedFleet({ nodes: [ANN_ONLY, ANN_ONLY, ANN_ONLY, {}] });
  const [ann, , , dan] = world.nodes as Four;
  ann.keep("known", "v1", { keep: "every-node" });
  world.settle();
  world.gossip.network.partition([[dan.gossip.address]]);
  world.run(30 * SECOND);
  expect(() => dan.remove("known")).toThrow("where dan is not among the managers");
  ann.keep("hello", "v1", { keep: "every-node" });
  world.run(20 * SECOND);
  dan.keep("hello", "guest");
  world.gossip.network.heal();
  world.settle();
  expect(world.running("hello")).toEqual(["ann v1", "bob v1", "cid v1", "dan v1"]);
  expect(ann.status("hello").conflicts.map(({ node }) => node)).toContain("dan");
});

test("two authors whose replica nodes refuse each other do not take turns", () => {
  const world = new SimulatedFleet({ nodes: [ANN_ONLY, { managers: ["bob"] }] });
  world.gossip.network.partition([[world.nodes[0]!.gossip.address]]);
  world.run(30 * SECOND);
  for (const node of world.nodes) node.keep("hello", node.name);
  world.run(10 * SECOND);
  world.gossip.network.heal();
  world.until(() => world.agrees(), "the same records");
  const before = world.nodes[0]!.core.records.table.get("code", "hello");
  world.run(1 * MINUTE);
  expect(world.nodes[0]!.core.records.table.get("code", "hello")).toBe(before!);
});

test("records of a removed manager without a substitute ask for a deploy, and are not refused again and again", () => {
  const managers = ["ann", "dan"];
  const { world } = withHello({
    nodes: [{ managers, capacity: 0 }, { managers }, { managers }, { managers }],
    later: 1,
  }, {
    keep: 3,
  });
  const [ann, bob, , dan] = world.nodes as Four;
  world.expel(ann);
  world.run(10 * SECOND);
  dan.start();
  world.run(70 * SECOND);
  expect([dan.core.records.refused.stranger, world.running("hello").length]).toEqual([0, 3]);
  expect(bob.status("hello").notes).toEqual([expect.stringContaining("after a manager deploys it again")]);
  dan.keep("hello", "v2", { keep: 3 });
  world.settle();
  expect([world.running("hello"), bob.status("hello").notes.join()]).toEqual([
    ["bob v2", "cid v2", "dan v2"],
    expect.not.stringContaining("removed"),
  ]);
});
