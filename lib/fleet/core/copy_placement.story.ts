import { expect, test } from "bun:test";
import { COPIES_CONDITION, MINUTE, SECOND } from "../../base/mod.ts";
import { absenceOf, type CopyHint, copyNodesOf, type Sizing } from "./mod.ts";
import { withHello } from "./testing/hello_service_fixture.ts";
import type { NodeTraits, SimulatedAgent } from "./testing/simulated_agent.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";

const LINUX = { machine: { platform: "linux-x64", programs: [] } };
const COPIED = { keep: "exactly-one", where: [COPIES_CONDITION] } as const;
const EPOCH = 2 ** 53 - 10;

function hint(node: SimulatedAgent, state: CopyHint["state"], epochs = 0): void {
  node.copies.set("hello", { state, epoch: EPOCH + epochs });
  node.host.data[state === "owner" || state === "detached" ? "add" : "delete"]("hello");
  node.core.requestReconcile("hello");
}

function sleepTwice(world: SimulatedFleet, laptop: SimulatedAgent): void {
  for (let night = 0; night < 2; night++) {
    laptop.crash();
    world.run(MINUTE);
    laptop.start();
    world.run(MINUTE);
  }
}

function copied(traits: NodeTraits[] = [{}, {}, {}], sizing: Partial<Sizing> = {}) {
  const nodes = traits.map((one) => ({ ...LINUX, ...one }));
  const { world, holders, others } = withHello({ nodes }, { ...COPIED, ...sizing });
  const owner = holders[0]!;
  hint(owner, "owner");
  world.run(SECOND);
  const runsOn = (node: SimulatedAgent) => world.until(() => world.replicaNodes("hello")[0] === node, node.name);
  const staysOn = (...nodes: SimulatedAgent[]) => {
    world.starts.length = 0;
    world.run(MINUTE);
    expect([world.starts, world.replicaNodes("hello").map(({ name }) => name)]).toEqual([
      [],
      nodes.map(({ name }) => name),
    ]);
  };
  const copyNodes = (count: number, ...current: SimulatedAgent[]) =>
    copyNodesOf(owner.core.plan("hello")!, owner.core.self, count, current.map(({ id }) => id), owner.core.context);
  return { world, owner, others, second: others[0]!, third: others[1]!, runsOn, staysOn, copyNodes };
}

test("a ready copy takes over when the lease ends, and the old owner neither pulls it back nor counts as a fork", () => {
  const { world, owner, second, third, runsOn, staysOn } = copied(undefined, { replaceAfterMs: Infinity });
  hint(second, "behind");
  hint(third, "ready");
  staysOn(owner);
  owner.crash();
  expect(runsOn(third)).toBeLessThan(17 * SECOND);
  hint(third, "owner", 1);
  owner.start();
  staysOn(third);
  expect(second.status("hello")).toMatchObject({ problems: [], notes: [] });
  second.keep("hello", "v2", { where: [] });
  world.settle();
  expect([world.running("hello"), second.status("hello").problems]).toEqual([[`${third.name} v2`], []]);
});

test("without a ready copy the service waits until a takeover, whatever replace_after and --leave-data say", () => {
  const { world, owner, second, third, runsOn, staysOn } = copied(undefined, { replaceAfterMs: SECOND });
  hint(second, "behind");
  owner.crash();
  staysOn();
  expect(absenceOf("hello", third.core)!.message).toContain(`${owner.name} is away`);
  expect(third.status("hello").fileProblems![0]).toEndWith("cell data takeover hello");
  expect(() => third.move("hello", owner, third, true)).toThrow("cell data takeover");
  expect(() => third.changes.assertDataStays("hello", third.changes.sizing("hello", { where: [] }))).toThrow("is away");
  world.expel(owner);
  staysOn();
  hint(second, "owner", 1);
  runsOn(second);
  hint(third, "owner", 2);
  runsOn(third);
});

test("an owner whose data is being replaced is starting, however long that takes", () => {
  const { world, owner, runsOn } = copied();
  world.run(MINUTE);
  owner.isReplacing = true;
  world.run(MINUTE);
  expect(owner.status("hello").problems).toEqual([
    `${owner.name} is starting: a restore or a push is replacing its data`,
  ]);
  owner.isReplacing = false;
  runsOn(owner);
});

test("a move waits until its target has verified a copy, and is carried out once", () => {
  const { world, owner, second, runsOn, staysOn, copyNodes } = copied();
  owner.move("hello", owner, second);
  staysOn(owner);
  expect(copyNodes(1)).toEqual([owner.id, second.id]);
  expect(owner.status("hello").isSettled).toBe(false);
  second.isPreparing = true;
  hint(second, "ready");
  staysOn(owner);
  second.isPreparing = false;
  runsOn(second);
  hint(second, "owner", 1);
  hint(owner, "ready", 1);
  world.settle();
  second.crash();
  runsOn(owner);
  hint(owner, "owner", 2);
  second.start();
  hint(second, "ready", 2);
  staysOn(owner);
});

test("a service goes back when its code fails on the target of a move", () => {
  const { world, owner, second, runsOn } = copied();
  world.isBroken = (_, node) => node === second;
  hint(second, "ready");
  owner.move("hello", owner, second);
  world.until(() => world.starts.length > 0, "the target tries");
  hint(second, "owner", 1);
  hint(owner, "ready", 1);
  runsOn(owner);
});

test("another copy takes over when the code fails on the target of a move, and the old owner is lost", () => {
  const { world, owner, second, third, runsOn } = copied();
  world.isBroken = (_, node) => node === second;
  hint(second, "ready");
  owner.move("hello", owner, second);
  world.until(() => world.starts.length > 0, "the target tries");
  hint(second, "owner", 1);
  owner.crash();
  world.run(MINUTE);
  hint(third, "ready", 1);
  runsOn(third);
});

test.each(["drain", "where"])("after a %s the owner goes on until a node that fits is ready", (how) => {
  const { world, owner, staysOn, copyNodes } = copied();
  if (how === "drain") owner.drain();
  else owner.keep("hello", "v2", { where: [`node!=${owner.name}`, COPIES_CONDITION] });
  staysOn(owner);
  expect(owner.status("hello").isSettled).toBe(false);
  const next = world.byId(copyNodes(1)[1]!);
  hint(next, "ready");
  world.follow(owner, "hello");
  expect(world.running("hello")).toEqual([`${next.name} ${how === "drain" ? "v1" : "v2"}`]);
});

test("hints outlast cell rm, and a detached owner's files make the other copies void", () => {
  const { world, owner, second, third, runsOn, staysOn } = copied();
  hint(second, "ready");
  owner.remove("hello");
  world.run(MINUTE);
  owner.crash();
  third.keep("hello", "v2", COPIED);
  runsOn(second);
  hint(second, "detached", 1);
  hint(third, "ready", 1);
  world.settle();
  second.crash();
  staysOn();
});

test("copies stay on a missing node for replace_after, and on a drained one until another can replace it", () => {
  const { world, owner, second, third, copyNodes } = copied([{}, {}, {}, {
    machine: { platform: "darwin-arm64", programs: [] },
  }]);
  for (const node of [second, third]) expect(copyNodes(2, node)).toEqual([owner.id, node.id]);
  second.drain();
  world.run(SECOND);
  expect(copyNodes(2, second)).toEqual([owner.id, third.id]);
  expect(copyNodes(4, second)).toEqual([owner.id, third.id, second.id]);
  third.crash();
  world.run(20 * SECOND);
  expect(copyNodes(2, third)).toEqual([owner.id, third.id]);
  world.run(MINUTE);
  expect(copyNodes(2, third)).toEqual([owner.id]);
});

test("copies are as far apart as spread asks", () => {
  const { world, others, copyNodes } = copied(["a", "a", "b", "b"].map((zone) => ({ zone })), { spread: "zone" });
  for (const node of others) {
    expect(copyNodes(2, node).map((id) => world.byId(id).traits.zone).sort()).toEqual(["a", "b"]);
  }
});

test("the table is refused for a service with files on several nodes", () => {
  const { world, holders } = withHello({ nodes: [LINUX, LINUX] }, { keep: 2 });
  for (const node of holders) node.host.data.add("hello");
  world.run(MINUTE);
  const { changes } = holders[0]!;
  expect(() => changes.assertOneSetOfFiles("hello", changes.sizing("hello", COPIED))).toThrow("each of ann, bob");
});

test("a follower's hint that comes before the first owner's does not end the service", () => {
  const { world, holders, others } = withHello({ nodes: [LINUX, LINUX] }, COPIED);
  hint(others[0]!, "behind");
  world.run(5 * SECOND);
  expect([world.replicaNodes("hello"), others[0]!.status("hello").problems]).toEqual([holders, []]);
});

test("a first deploy waits when a follower's hint arrives before any status of the owner", () => {
  const world = new SimulatedFleet({ nodes: [LINUX, LINUX] });
  const follower = world.nodes[0]!;
  hint(follower, "behind");
  world.run(SECOND);
  follower.keep("hello", "v1", COPIED);
  world.run(SECOND);
  expect(follower.status("hello")).toMatchObject({ isSettled: false, up: 0 });
  // No owner ever reports, so the command has to end with the reason.
  world.run(MINUTE);
  expect(follower.status("hello")).toMatchObject({ isSettled: true, problems: [expect.stringContaining("may lack")] });
});

test("a node in the minority neither says that the service does not run nor advises a takeover", () => {
  const { owner, second, third, staysOn } = copied();
  hint(third, "behind");
  owner.crash();
  second.crash();
  staysOn();
  const said = [absenceOf("hello", third.core)!.message, ...third.status("hello").problems].join();
  expect(said).toContain("2 of 3 nodes are not reachable from here");
  expect(said).not.toMatch(/takeover|does not run|is off/);
});

test("new copies and new data avoid a node that comes and goes", () => {
  const { world, owner, copyNodes } = copied();
  const laptop = world.byId(copyNodes(2)[1]!);
  sleepTwice(world, laptop);
  expect(copyNodes(2)).not.toContain(laptop.id);
  expect(copyNodes(3)).toContain(laptop.id);
  const pinned = [..."abcdefgh"].map((service) => owner.changes.sizing(service, COPIED).moves[0]!.node);
  expect(pinned).not.toContain(laptop.id);
});

test("a copy leaves a node that comes and goes only when its replacement is ready", () => {
  const { world, owner, second: laptop, third, copyNodes } = copied();
  sleepTwice(world, laptop);
  expect(copyNodes(2, laptop)).toEqual([owner.id, third.id, laptop.id]);
  hint(third, "behind");
  world.run(SECOND);
  expect(copyNodes(2, laptop, third)).toEqual([owner.id, third.id, laptop.id]);
  hint(third, "ready");
  world.run(SECOND);
  expect(copyNodes(2, laptop, third)).toEqual([owner.id, third.id]);
});

test.each([0, 1])("a failover passes over follower %d if it comes and goes", (index) => {
  const { world, owner, others, runsOn } = copied();
  sleepTwice(world, others[index]!);
  for (const node of others) hint(node, "ready");
  world.run(5 * SECOND);
  owner.crash();
  runsOn(others[1 - index]!);
});

test.each([[3, 20], [5, 45], [12, 90]])("of %d nodes, only the one with gaps of %d s comes and goes", (nodes, gap) => {
  const world = new SimulatedFleet({ nodes });
  const [laptop, ...others] = world.nodes;
  for (let round = 0; round < 6; round++) {
    world.gossip.network.partition([[laptop!.gossip.address], others.map(({ gossip }) => gossip.address)]);
    world.run(gap * SECOND);
    world.gossip.network.heal();
    world.run(2 * MINUTE);
  }
  const blamed = world.nodes.map(({ core: { membership, context } }) =>
    [...membership.values()].filter((node) => !context.staysUp(node)).map(({ name }) => name).join()
  );
  expect(blamed).toEqual(["", ...others.map(() => laptop!.name)]);
});

test.each([{ slowRttMs: 2600 }, { isUnmeasured: true }])(
  "a node with %j becomes no follower, but stays one",
  (path) => {
    const { owner, second, third } = copied();
    const copyNodes = (...current: SimulatedAgent[]): string[] => {
      const { context, self } = owner.core;
      const membership = new Map(context.membership).set(third.id, { ...context.membership.get(third.id)!, ...path });
      return copyNodesOf(owner.core.plan("hello")!, self, 3, current.map(({ id }) => id), { ...context, membership });
    };
    expect(copyNodes(owner)).toEqual([owner.id, second.id]);
    expect(copyNodes(owner, third)).toContain(third.id);
  },
);

test("the fleet follows each notable change of a member's path", () => {
  const { owner: { core }, third } = copied();
  const members = [...core.membership.values()];
  for (const path of [{ isUnmeasured: true }, {}, { slowRttMs: 600 }, { slowRttMs: 2000 }, { slowRttMs: 20_000 }]) {
    core.setMembers(members.map((member) => member.id === third.id ? { ...member, ...path } : member));
    const { isUnmeasured, slowRttMs } = core.membership.get(third.id)!;
    expect({ isUnmeasured, slowRttMs } as object).toEqual(path);
  }
});
