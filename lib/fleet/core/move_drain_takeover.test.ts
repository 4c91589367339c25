import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";
import { neverBelow, withHello } from "./testing/hello_service_fixture.ts";
import { packageOf, type SimulatedAgent } from "./testing/simulated_agent.ts";

test("a move changes two nodes only, refuses to leave data unasked, and can be taken back", () => {
  const nodes = ["eu", "eu", "us", "us", "asia"].map((region) => ({ region }));
  const { world, holders: [from, staying], others } = withHello({ nodes }, { keep: 2, spread: "region" });
  const to = others.find(({ traits }) => traits.region === staying!.traits.region) ?? others[0]!;
  from!.host.data.add("hello");
  let isHeard = false;
  staying!.core.spreader.exchangeWith(from!.id, "hello", () => isHeard = true);
  world.until(() => isHeard, "an exchange with the source", 1 * SECOND);
  neverBelow(world, 2);
  expect(() => staying!.move("hello", from!, to)).toThrow("it has files in data/");
  expect(() => staying!.move("hello", to, from!)).toThrow("it has no replica there");
  staying!.move("hello", from!, to, true);
  world.settle();
  expect(world.starts.map(({ node }) => node)).toEqual([to.name]);
  expect(new Set(world.replicaNodes("hello"))).toEqual(new Set([staying!, to]));
  to.move("hello", to, staying!);
  world.settle();
  expect(world.running("hello")).toEqual([`${staying!.name} v1`, `${staying!.name} v1`]);
});

test("a drain empties a node without downtime, and lasts through a reboot", () => {
  const { world, holders: [drained] } = withHello({ nodes: 3 }, { keep: 3 });
  neverBelow(world, 3);
  drained!.host.data.add("hello");
  expect(() => drained!.drain()).toThrow("hello: it has files in data/");
  drained!.drain(true);
  world.settle();
  drained!.crash();
  drained!.start();
  world.settle();
  expect([drained!.host.instances, world.running("hello").length]).toEqual([[], 3]);
  drained!.undrain();
  world.settle();
  expect(world.replicaNodes("hello")).toHaveLength(3);
});

test("two drains at once of the only two nodes end no instance, and each says why", () => {
  const { world, holders } = withHello({ nodes: 2 }, { keep: 2 });
  neverBelow(world, 2);
  for (const node of holders) node.drain();
  world.run(1 * MINUTE);
  expect(world.replicaNodes("hello")).toEqual(holders);
  expect(() => holders[0]!.changes.drain.assertMoving(["hello"])).toThrow(
    "no other node has room for hello:\n  bob is drained",
  );
  expect(holders[1]!.status("hello").problems).toEqual(["no node fits: ann is drained, bob is drained"]);
});

test("two drains at once move both replicas to the nodes that are left", () => {
  const { world, holders, others } = withHello({ nodes: 4 }, { keep: 2 });
  neverBelow(world, 2);
  for (const node of holders) node.drain();
  world.settle();
  expect(world.replicaNodes("hello")).toEqual(others);
});

test("keeping a name takes over deployments by hand, also on a node that returns later", () => {
  const world = new SimulatedFleet({ nodes: [{ capacity: 0 }, {}, { capacity: 0 }] });
  const [ann, bob, cid] = world.nodes as [SimulatedAgent, SimulatedAgent, SimulatedAgent];
  for (const { host } of world.nodes) host.deployByHand("hello", packageOf("by-hand"));
  cid.crash();
  ann.keep("hello", "bad");
  world.settle();
  expect(world.running("hello")).toEqual(["ann by-hand", "bob by-hand"]);
  neverBelow(world, 1);
  ann.keep("hello", "v1");
  world.settle();
  expect(world.running("hello")).toEqual(["bob v1"]);
  expect(bob.status("hello").notes).toEqual(["taken over from a node's own service on ann, bob"]);
  cid.start();
  world.settle();
  expect(world.running("hello")).toEqual(["bob v1"]);
});

test("a take-over that fails on the last node leaves every deployment by hand running", () => {
  const world = new SimulatedFleet({ nodes: 3 });
  const ann = world.nodes[0]!;
  for (const { host } of world.nodes) host.deployByHand("hello", packageOf("by-hand"));
  ann.keep("hello", "v1", { keep: "every-node" });
  const last = ann.core.plan("hello")!.live.at(-1);
  world.isBroken = (sha256, { id }) => sha256 === packageOf("v1") && id === last;
  world.run(20 * SECOND);
  expect(world.running("hello")).toEqual(["ann by-hand", "bob by-hand", "cid by-hand"]);
  expect(ann.status("hello")).toMatchObject({ release: null, byHand: ["ann", "bob", "cid"], problems: [] });
  ann.keep("hello", "v2");
  world.settle();
  expect(world.nodes.map(({ host }) => host.takeovers.size)).toEqual([0, 0, 0]);
});

test("new conditions do not take a service off its data, and files that stay behind are named", () => {
  const { world, holders: [replicaNode], others: [other] } = withHello({ nodes: 2 }, { keep: 1 });
  replicaNode!.host.data.add("hello");
  world.run(15 * SECOND);
  const elsewhere = other!.changes.sizing("hello", { where: [`node=${other!.name}`] });
  expect(() => other!.changes.assertDataStays("hello", elsewhere)).toThrow(`takes it off ${replicaNode!.name}`);
  other!.resize("hello", elsewhere);
  world.run(10 * SECOND);
  expect(other!.status("hello").notes).toContain(`files in data/ on ${replicaNode!.name} are not in use`);
  replicaNode!.host.data.clear();
  world.run(15 * SECOND);
  expect(other!.status("hello").notes.join()).not.toContain("not in use");
});

test("a release is recorded while the only node that fits is off, and that node starts no older one", () => {
  const { world, holders: [bob], others: [ann] } = withHello({ nodes: 2 }, { keep: 1, where: ["node=bob"] });
  bob!.crash();
  world.run(60 * SECOND);
  ann!.keep("hello", "v2");
  world.run(SECOND);
  bob!.start();
  world.run(20 * SECOND);
  expect([world.running("hello"), world.starts.length]).toEqual([["bob v2"], 1]);
});

test("a removed service ends on a node that returns later, and its name is free for a deploy by hand", () => {
  const { world, holders: [ann, bob] } = withHello({ nodes: 2 }, { keep: 2 });
  bob!.crash();
  ann!.remove("hello");
  world.settle();
  ann!.host.deployByHand("hello", packageOf("by-hand"));
  bob!.start();
  world.run(10 * SECOND);
  expect([world.running("hello"), bob!.host.deployed.size]).toEqual([["ann by-hand"], 0]);
  expect(world.starts.map(({ node }) => node)).toEqual(["ann"]);
});

test("a node obeys its managers only: it gets no replica from others, and keeps what it has", () => {
  const { world } = withHello({ nodes: [{}, { managers: ["ann"] }, {}] }, { keep: "every-node" });
  const [ann, bob, cid] = world.nodes as [SimulatedAgent, SimulatedAgent, SimulatedAgent];
  cid.keep("other", "v1", { keep: 3 });
  world.settle();
  expect(world.replicaNodes("other")).toEqual([ann, cid]);
  expect(() => cid.remove("hello")).toThrow("it runs on bob, where cid is not among the managers");
  ann.crash();
  cid.commit("hello", [{ ...cid.core.plan("hello")!.size, isStopped: true, id: world.newId() }]);
  world.run(1 * MINUTE);
  expect(world.running("hello")).toEqual(["bob v1"]);
  expect(cid.status("hello").problems).toEqual(["bob is skipped: it does not have cid among its managers"]);
  expect(() => bob.resize("hello", { keep: 1 })).toThrow("not among this node's managers");
  ann.start();
  world.settle();
  ann.keep("hello", "v2");
  world.settle();
  expect(world.running("hello")).toEqual(["ann v2", "bob v2", "cid v2"]);
});

test("a node that joins checks and obeys the records of a manager that is off", () => {
  const nodes = [{ capacity: 0 }, { managers: ["ann"] }, { managers: ["ann"] }];
  const { world } = withHello({ nodes, later: 1 }, { keep: "every-node" });
  const [ann, bob, cid] = world.nodes as [SimulatedAgent, SimulatedAgent, SimulatedAgent];
  ann.crash();
  bob.crash();
  bob.start();
  cid.start();
  world.settle();
  expect(world.running("hello")).toEqual(["bob v1", "cid v1"]);
});

test("the services of a removed node's records stay, reach new nodes, and lose its replicas at once", () => {
  const { world } = withHello({ nodes: 3, later: 1 }, { keep: 2 });
  const [ann, bob, cid] = world.nodes as [SimulatedAgent, SimulatedAgent, SimulatedAgent];
  world.expel(ann);
  expect(world.until(() => world.running("hello").length === 2, "a replacement")).toBeLessThan(2 * SECOND);
  cid.start();
  world.settle();
  expect(world.replicaNodes("hello")).toEqual([bob, cid]);
});

test("exactly-one passes the lease on for a move, stays where it is for a join, and never has two", () => {
  const { world, holders: [first], others: [second] } = withHello({ nodes: [{}, {}, { capacity: 1000 }], later: 1 }, {
    keep: "exactly-one",
  });
  const tracker = (durationMs: number): number => {
    let gapMs = 0;
    for (const untilMs = world.nowMs + durationMs; world.nowMs < untilMs; world.run(50)) {
      expect(world.running("hello").length).toBeLessThan(2);
      if (world.running("hello").length === 0) gapMs += 50;
    }
    return gapMs;
  };
  world.nodes[2]!.start();
  expect(tracker(10 * SECOND)).toBe(0);
  first!.move("hello", first!, second!);
  expect(tracker(10 * SECOND)).toBeLessThan(2 * SECOND);
  expect(world.replicaNodes("hello")).toEqual([second!]);
  second!.crash();
  expect(tracker(20 * SECOND)).toBeLessThan(17 * SECOND);
  expect(world.replicaNodes("hello")).toEqual([world.nodes[2]!]);
});

test("scaled to 0, a service sleeps on one node; the autoscaler's replicas come on top", () => {
  const { world } = withHello({ nodes: 3 }, { keep: 3 });
  world.nodes[0]!.resize("hello", { keep: 0 });
  world.settle();
  expect([world.running("hello"), world.nodes.filter(({ host }) => host.deployed.size > 0).length]).toEqual([[], 1]);
  for (const { core } of world.nodes) core.setExtras("hello", new Map([[world.nodes[2]!.id, 2]]));
  world.settle();
  expect(world.running("hello")).toEqual(["cid v1", "cid v1"]);
});

test("a calm cluster writes no record, and each node wakes a few times a minute", () => {
  const { world } = withHello({ nodes: 3 }, { keep: 2 });
  world.run(2 * MINUTE);
  const sums = world.nodes[0]!.core.records.table.sums.slice();
  const ticks = world.ticks;
  world.run(1 * MINUTE);
  expect(world.nodes[0]!.core.records.table.sums).toEqual(sums);
  expect(world.ticks - ticks).toBeLessThan(3 * 12);
});

test("a join takes no replica from a node with data that has several", () => {
  const { world, holders: [ann] } = withHello({ nodes: 2, later: 1 }, { keep: 2 });
  ann!.host.data.add("hello");
  world.run(11 * SECOND);
  world.nodes[1]!.start();
  world.settle();
  expect(world.running("hello")).toEqual(["ann v1", "ann v1"]);
});

test("the source of a move keeps the data that it writes once the service is back", () => {
  const { world, holders: [source], others: [target] } = withHello({ nodes: 3, later: 1 }, { keep: 1 });
  source!.move("hello", source!, target!);
  world.settle();
  world.expel(target!);
  world.settle();
  source!.host.data.add("hello");
  world.run(11 * SECOND);
  world.nodes[2]!.start();
  world.settle();
  expect(world.replicaNodes("hello")).toEqual([source!]);
  source!.move("hello", source!, world.nodes[2]!, true);
  world.settle();
  expect(world.running("hello")).toEqual(["cid v1"]);
});
