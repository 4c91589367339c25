import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";
import { neverBelow, withHello } from "./testing/hello_service_fixture.ts";
import type { SimulatedAgent } from "./testing/simulated_agent.ts";

test("a lost replica is replaced after replace_after, within 50 s, and nothing else starts", () => {
  const { world, holders: [lost, left] } = withHello({ nodes: 5 }, { keep: 2 });
  lost!.crash();
  world.run(20 * SECOND);
  expect(left!.status("hello").problems).toEqual([
    expect.stringMatching(new RegExp(`^${lost!.name} is missing, replaced in 1\\d s$`)),
  ]);
  const tookMs = 20 * SECOND + world.until(() => world.running("hello").length === 2, "a replacement");
  expect(tookMs).toBeWithin(30 * SECOND, 50 * SECOND);
  expect(world.starts).toHaveLength(1);
});

test("the only instance is replaced within 15 s, and the surplus ends only when the returned node is up", () => {
  const { world, holders: [lost] } = withHello({ nodes: 3 }, { keep: 1 });
  lost!.crash();
  expect(world.until(() => world.running("hello").length === 1, "a replacement")).toBeLessThan(15 * SECOND);
  neverBelow(world, 1);
  lost!.host.isDiskFull = true;
  lost!.host.deployed.clear();
  lost!.start();
  world.run(1 * MINUTE);
  lost!.host.isDiskFull = false;
  world.settle();
  expect(world.replicaNodes("hello")).toEqual([lost!]);
});

test("a node that is back within replace_after causes no start elsewhere", () => {
  const { world, holders: [lost] } = withHello({ nodes: 3 }, { keep: 2 });
  lost!.crash();
  world.run(20 * SECOND);
  lost!.start();
  world.settle();
  expect(world.starts.map(({ node }) => node)).toEqual([lost!.name]);
});

test("a node that restarts before gossip has noticed is waited for, and not called silent or skipped", () => {
  const { world, holders: [home], others: [other] } = withHello({ nodes: 2 }, { keep: "exactly-one" });
  world.run(5 * MINUTE);
  home!.crash();
  home!.start();
  const states = new Set<string>();
  for (let step = 0; step < 200; step++) {
    world.run(100);
    for (const { state } of other!.status("hello").holders) states.add(state);
  }
  expect(states).toContain("waiting");
  expect(states).not.toContain("skipped");
});

test("another node stands in for one that cannot start, until that one can", () => {
  for (const keep of [1, "exactly-one"] as const) {
    const world = new SimulatedFleet({ nodes: [{}, { capacity: 1000 }] });
    const [ann, bob] = world.nodes as [SimulatedAgent, SimulatedAgent];
    bob.host.isDiskFull = true;
    ann.keep("hello", "v1", { keep });
    world.follow(ann, "hello");
    world.until(() => world.running("hello").length > 0, "a stand-in", 5 * SECOND);
    expect(world.running("hello")).toEqual(["ann v1"]);
    neverBelow(world, 1);
    // The holder of a lease is chosen first, so bob is not needed any more.
    const problems = keep === 1 ? ["bob is skipped: the disk is full"] : [];
    world.run(2 * SECOND);
    expect(ann.status("hello")).toMatchObject({ wanted: 1, problems });
    bob.host.isDiskFull = false;
    world.settle();
    expect(world.running("hello")).toEqual([keep === 1 ? "bob v1" : "ann v1"]);
  }
});

test('with replace_after = "never" a service waits for its node', () => {
  const { world, holders: [lost], others: [other] } = withHello({ nodes: 2 }, { keep: 1, replaceAfterMs: Infinity });
  lost!.crash();
  world.run(3 * MINUTE);
  expect(world.starts).toEqual([]);
  expect(other!.status("hello").problems).toEqual([`${lost!.name} is missing, and is waited for`]);
});

test("the halves of a partition each restore the number until they meet", () => {
  const { world, holders, others } = withHello({ nodes: 4 }, { keep: 2 });
  world.gossip.network.partition([[holders[0]!.gossip.address, others[0]!.gossip.address]]);
  world.until(() => world.running("hello").length === 4, "two on each side");
  neverBelow(world, 2);
  world.gossip.network.heal();
  world.settle();
  expect(world.replicaNodes("hello")).toEqual(holders);
});

test("a deploy and a scale on two sides both survive; of two deploys the later wins, and the loser is named", () => {
  const { world } = withHello({ nodes: 3 }, { keep: 1 });
  const [ann, bob, cid] = world.nodes as [SimulatedAgent, SimulatedAgent, SimulatedAgent];
  world.gossip.network.partition([[ann.gossip.address]]);
  ann.keep("hello", "early");
  ann.resize("hello", { keep: 3 });
  world.run(20 * SECOND);
  bob.keep("hello", "late");
  world.run(20 * SECOND);
  world.gossip.network.heal();
  world.settle();
  expect(world.running("hello")).toEqual(["ann late", "bob late", "cid late"]);
  expect(cid.status("hello")).toMatchObject({
    conflicts: [{ node: "ann", change: "release 2" }],
    notes: ["release 2 of ann lost against a change made at the same time"],
  });
  cid.keep("hello", "next");
  expect(cid.status("hello").conflicts).toEqual([]);
});

test("a change from a node whose clock is behind still replaces the one that it has seen", () => {
  const { world } = withHello({ nodes: 2, skew: (node) => ({ offsetMs: node * -5 * MINUTE }) }, { keep: 1 });
  world.nodes[1]!.resize("hello", { keep: 2 });
  world.settle();
  expect(world.running("hello")).toHaveLength(2);
});

test("every-node reaches a node that joins later, but no unfit one", () => {
  const nodes = [{}, { managers: ["bob"] }, { capacity: 0 }, { labels: { disk: "hdd" } }, {}];
  const { world } = withHello({ nodes, later: 1 }, { keep: "every-node", where: ["disk!=hdd"] });
  world.nodes[4]!.start();
  world.settle();
  expect(world.running("hello")).toEqual(["ann v1", "eve v1"]);
  expect(world.nodes[4]!.status("hello").unfit).toEqual([
    { node: "bob", reason: "does not have ann among its managers" },
    { node: "cid", reason: "has capacity 0" },
    { node: "dan", reason: "does not meet disk!=hdd" },
  ]);
  expect(() => world.nodes[0]!.keep("other", "v1", { where: ["disk=ssd"] })).toThrow(
    "placing other: no node fits:\n  ann does not meet disk=ssd\n  bob does not have ann",
  );
});

test("a deploy that only an absent node fits says that a bundle has to come first", () => {
  const { world } = withHello({ nodes: [{}, { labels: { disk: "hdd" } }], later: 0 }, { keep: 1 });
  world.nodes[1]!.crash();
  world.run(1 * MINUTE);
  const refusal = (where: string) => expect(() => world.nodes[0]!.keep("other", "v1", { where: [where] }));
  refusal("disk=hdd").toThrow("first run cell bundle export --for bob FILE");
  refusal("disk=ssd").toThrow(/^(?![^]*bundle)/);
});

test("a join moves services without downtime, but none with data", () => {
  const world = new SimulatedFleet({ nodes: [{}, { capacity: 1000 }], later: 1 });
  const [ann, bob] = world.nodes as [SimulatedAgent, SimulatedAgent];
  for (const service of ["plain", "stores"]) ann.keep(service, "v1");
  world.settle();
  neverBelow(world, 1);
  ann.host.data.add("stores");
  bob.start();
  world.settle();
  expect([world.running("plain"), world.running("stores")]).toEqual([["bob v1"], ["ann v1"]]);
});

test("a replica that a move starts empty is reported", () => {
  const { world, holders: [first], others: [second] } = withHello({ nodes: 2 }, { replaceAfterMs: 1 * SECOND });
  first!.host.data.add("hello");
  world.run(11 * SECOND);
  first!.crash();
  world.run(1 * MINUTE);
  second!.move("hello", first!, second!, true);
  world.settle();
  expect(second!.status("hello").notes).toEqual([`${second!.name} started without the data on ${first!.name}`]);
});

test("a restart that has lost a conflict is not done again", () => {
  const { world, holders: [ann], others: [bob] } = withHello({ nodes: 2 }, { keep: 1 });
  world.gossip.network.partition([[ann!.gossip.address]]);
  ann!.resize("hello", { restarts: 1 });
  world.run(1 * SECOND);
  bob!.resize("hello", { replaceAfterMs: 1 * MINUTE });
  world.gossip.network.heal();
  world.settle();
  expect(world.starts.map(({ node }) => node)).toEqual([ann!.name]);
});

test("a drain says so when it would wait for a missing node without end", () => {
  const { world, holders: [drained, lost] } = withHello({ nodes: 4 }, { keep: 2, replaceAfterMs: Infinity });
  lost!.crash();
  world.run(20 * SECOND);
  drained!.drain();
  world.run(10 * SECOND);
  expect(() => drained!.changes.drain.assertMoving(["hello"])).toThrow(`${lost!.name} is missing, and is waited for`);
});

test("another node runs the replicas of a chosen node that stays silent, until it answers", () => {
  const { world, holders: [chosen], others: [other] } = withHello({ nodes: 2 }, { keep: 1 });
  other!.remove("hello");
  world.settle();
  chosen!.isMute = true;
  other!.keep("hello", "v2");
  world.run(70 * SECOND);
  expect(world.running("hello")).toEqual([`${other!.name} v2`]);
  expect(other!.status("hello").problems).toEqual([`${chosen!.name} is skipped: it has not reported for 60 s`]);
  chosen!.isMute = false;
  world.settle();
  expect(world.running("hello")).toEqual([`${chosen!.name} v2`]);
});

test("a node whose clock was hours ahead is heard again once the clock is right, and stays drained", () => {
  const { world, holders: [ann, bob] } = withHello({ nodes: 2 }, { keep: "every-node" });
  const { core: { records, self }, gossip, id } = bob!;
  const aheadMs = gossip.machine.clock.nowMs + 120 * MINUTE;
  records.write("", { ...self.spec!, isDrained: true }, aheadMs);
  records.write("hello", records.table.get("holding", "hello", id)!.body, aheadMs);
  world.run(1 * SECOND);
  bob!.crash();
  bob!.start();
  world.settle();
  expect([ann!.core.membership.get(id)!.spec!.isDrained, world.running("hello")]).toEqual([true, ["ann v1"]]);
});
