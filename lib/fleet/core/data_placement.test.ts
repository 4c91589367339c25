import { expect, test } from "bun:test";
import { CellError, MINUTE, SECOND } from "../../base/mod.ts";
import { forEachSeed, Random } from "../../base/sim/mod.ts";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { absenceOf, type Sizing, whereaboutsOf } from "./mod.ts";
import { type HelloFixture, withHello } from "./testing/hello_service_fixture.ts";
import { packageOf, type SimulatedAgent } from "./testing/simulated_agent.ts";
import { SimulatedFleet, type WorldOptions } from "./testing/simulated_fleet.ts";

/** A world in which hello has written a file on each of its nodes, and all nodes know. */
function withFiles(options: WorldOptions, sizing: Partial<Sizing> = { keep: 1 }): HelloFixture {
  const fixture = withHello(options, sizing);
  for (const { host } of fixture.holders) host.write("hello");
  fixture.world.run(1 * SECOND);
  fixture.world.settle();
  return fixture;
}

const startedOn = ({ starts }: SimulatedFleet): string[] => [...new Set(starts.map(({ node }) => node))];

test.each([1, "exactly-one"] as const)("keep %j waits for its files through restarts, a join and a deploy", (keep) => {
  const { world, holders: [home], others: [other] } = withFiles({ nodes: [{}, {}, { capacity: 1000 }], later: 1 }, {
    keep,
  });
  expect(other!.status("hello")).toMatchObject({ waitsFor: home!.name, problems: [], notes: [] });
  home!.crash();
  world.run(1 * MINUTE);
  other!.crash();
  other!.start();
  world.nodes[2]!.start();
  world.run(1 * MINUTE);
  other!.keep("hello", "v2");
  const { ticks } = world;
  world.run(5 * MINUTE);
  expect(world.starts).toEqual([]);
  expect(world.ticks - ticks).toBeLessThan(500);
  const wait = `it waits for ${home!.name}, which is away and has its files. ` +
    `To start it without them: cell move hello ${home!.name} cid --leave-data`;
  expect(world.nodes[2]!.status("hello").problems).toContain(wait);
  expect(absenceOf("hello", other!.core)).toEqual({ message: `hello does not run: ${wait}`, isAway: true });
  home!.start();
  world.settle();
  expect(world.running("hello")).toEqual([`${home!.name} v2`]);
});

test("the autoscaler adds replicas only on the node with the files", () => {
  const { world, holders: [home], others: [other] } = withFiles({ nodes: 2 });
  for (const { core } of world.nodes) core.setExtras("hello", new Map([[home!.id, 1], [other!.id, 1]]));
  world.run(10 * SECOND);
  expect(home!.status("hello").up).toBe(2);
  home!.crash();
  world.run(1 * MINUTE);
  expect(startedOn(world)).toEqual([home!.name]);
});

test("the replicas of a single machine stay with their files after a join, and wait for them", () => {
  const { world, holders: [home] } = withFiles({ nodes: 2, later: 1 });
  const ask = (keep: Sizing["keep"]) => () =>
    home!.changes.assertDataStays("hello", home!.changes.sizing("hello", { keep }));
  expect(ask("every-node")).toThrow("a node that joins would start without its data");
  expect(ask(2)).not.toThrow();
  home!.resize("hello", { keep: 2 });
  world.settle();
  world.nodes[1]!.start();
  world.run(30 * SECOND);
  expect(ask(2)).not.toThrow();
  expect(ask(3)).toThrow("bob would start without its data");
  home!.crash();
  world.run(3 * MINUTE);
  expect(startedOn(world)).toEqual([home!.name]);
  expect(world.nodes[1]!.status("hello").problems).toEqual([expect.stringContaining(`it waits for ${home!.name}`)]);
});

test("a service that began on several nodes gets more of them, also after a count of 0", () => {
  const { world, holders: [first] } = withFiles({ nodes: 3 }, { keep: 2 });
  const scale = (keep: number): void => {
    first!.changes.assertDataStays("hello", first!.changes.sizing("hello", { keep }));
    first!.resize("hello", { keep });
    world.run(20 * SECOND);
  };
  for (const keep of [0, 2, 3]) scale(keep);
  expect(world.replicaNodes("hello")).toHaveLength(3);
});

test("the other nodes know of a first file that was written 20 ms before a power cut", () => {
  const { world, holders: [home] } = withHello({ nodes: 3 }, { keep: 1 });
  home!.host.write("hello");
  world.run(20);
  home!.crash();
  world.run(2 * MINUTE);
  expect(world.starts).toEqual([]);
});

test("a node hands over a file that nothing has announced before it says goodbye", () => {
  const { world, holders: [home] } = withHello({ nodes: 2 }, { keep: 1 });
  home!.host.data.add("hello");
  home!.core.handOver(() => home!.crash());
  world.run(2 * MINUTE);
  expect([home!.isUp, world.starts]).toEqual([false, []]);
});

test.each([{ isReplaceAfterSet: true }, { replaceAfterMs: 29 * SECOND }])(
  "with %j the service waits too, and two sets of files are a problem until one is left",
  (sizing) => {
    const { world, holders: [home], others: [other] } = withFiles({ nodes: 2 }, sizing);
    expect(other!.status("hello").waitsFor).toBe(home!.name);
    home!.crash();
    world.run(3 * MINUTE);
    expect(world.starts).toEqual([]);
    other!.host.deployByHand("hello", packageOf("by-hand"));
    other!.host.write("hello");
    home!.start();
    world.run(30 * SECOND);
    expect(world.replicaNodes("hello")).toEqual([home!]);
    expect(home!.status("hello").problems).toEqual([expect.stringContaining(`and not those on ${other!.name}`)]);
    home!.move("hello", home!, other!, true);
    world.run(30 * SECOND);
    expect(other!.status("hello"))
      .toMatchObject({ problems: [], notes: [`files in data/ on ${home!.name} are not in use`] });
  },
);

test("a move starts the service without a dead node's files, and that lasts through rm and the node's return", () => {
  const { world, holders: [home], others: [other] } = withFiles({ nodes: 2 });
  home!.crash();
  world.run(20 * SECOND);
  expect(() => other!.move("hello", home!, other!)).toThrow("it has files in data/");
  other!.move("hello", home!, other!, true);
  world.settle();
  other!.host.write("hello");
  other!.remove("hello");
  world.run(5 * SECOND);
  other!.keep("hello", "v2");
  world.settle();
  home!.start();
  world.run(30 * SECOND);
  expect(startedOn(world)).toEqual([other!.name]);
  expect(other!.status("hello").problems).toEqual([]);
});

test("the target of an old move does not take the service from files that were written since", () => {
  const { world, holders: [source], others: [target] } = withHello({ nodes: 2 }, { keep: 1 });
  source!.move("hello", source!, target!);
  world.settle();
  target!.crash();
  world.until(() => world.replicaNodes("hello").includes(source!), "the way back");
  source!.host.write("hello");
  target!.start();
  world.run(30 * SECOND);
  expect(world.replicaNodes("hello")).toEqual([source!]);
  source!.move("hello", source!, target!, true);
  world.run(30 * SECOND);
  expect(world.replicaNodes("hello")).toEqual([target!]);
});

test("a service stays with its files when their node's labels change", () => {
  const ssd = { labels: { disk: "ssd" } };
  const { world, holders: [home] } = withFiles({ nodes: [ssd, ssd] }, { where: ["disk=ssd"] });
  home!.crash();
  home!.traits = {};
  home!.start();
  world.run(1 * MINUTE);
  expect(startedOn(world)).toEqual([home!.name]);
  expect(home!.status("hello").notes).toEqual([
    `it stays with its files on ${home!.name}, which does not meet disk=ssd`,
  ]);
});

test("a deploy goes to the files of a removed service, also while their node is away", () => {
  const { world, holders: [first], others: [second] } = withHello({ nodes: 2 }, { keep: 1 });
  first!.host.write("hello");
  first!.move("hello", first!, second!, true);
  world.settle();
  second!.host.write("hello");
  first!.remove("hello");
  world.run(10 * SECOND);
  expect(whereaboutsOf("hello", first!.core).filesOn).toEqual([second!.name]);
  second!.crash();
  world.run(20 * SECOND);
  world.starts.length = 0;
  first!.keep("hello", "v2");
  world.run(3 * MINUTE);
  second!.start();
  world.settle();
  expect(startedOn(world)).toEqual([second!.name]);
  expect(first!.status("hello").problems).toEqual([]);
});

test("a deploy goes to the files of a deployment by hand, whose callers learn that its node is away", () => {
  const world = new SimulatedFleet({ nodes: [{}, { capacity: 1000 }] });
  const [ann, bob] = world.nodes as [SimulatedAgent, SimulatedAgent];
  ann.host.deployByHand("hello", packageOf("by-hand"));
  ann.host.write("hello");
  world.run(1 * SECOND);
  ann.crash();
  world.run(20 * SECOND);
  expect(absenceOf("hello", bob.core)).toEqual({ message: "hello is deployed on ann, which is away", isAway: true });
  expect(whereaboutsOf("hello", bob.core).filesOn).toEqual(["ann"]);
  expect(absenceOf("other", bob.core)).toBeUndefined();
  const elsewhere = bob.changes.sizing("hello", { where: ["node=bob"] });
  expect(() => bob.changes.assertDataStays("hello", elsewhere)).toThrow("--where takes it off ann");
  bob.keep("hello", "v1");
  world.run(3 * MINUTE);
  ann.start();
  world.settle();
  expect([startedOn(world), world.running("hello")]).toEqual([["ann"], ["ann v1"]]);
});

test("the advice for --leave-data names the files that the target has already", () => {
  const { world, holders: [first], others: [second] } = withFiles({ nodes: 2 });
  expect(() => first!.move("hello", first!, second!, false)).toThrow("--leave-data starts it without them");
  first!.move("hello", first!, second!, true);
  world.settle();
  second!.host.write("hello");
  world.run(20 * SECOND);
  expect(() => first!.move("hello", second!, first!, false))
    .toThrow(`--leave-data starts it with the other files that ${first!.name} has`);
  const ifThere = `--leave-data starts it without them. If it goes to ${first!.name}, it uses the other files there`;
  expect(() => second!.changes.drain.begin(() => "notes.db", false)).toThrow(ifThere);
  const elsewhere = first!.changes.sizing("hello", { where: [`node=${first!.name}`] });
  expect(() => first!.changes.assertDataStays("hello", elsewhere)).toThrow(ifThere);
  second!.crash();
  world.run(20 * SECOND);
  expect(absenceOf("hello", first!.core)!.message).toContain(
    `To start it with the other files that ${first!.name} has:`,
  );
});

test("no note names files that were deleted", () => {
  const { world, holders: [first], others: [second] } = withFiles({ nodes: 2 });
  first!.move("hello", first!, second!, true);
  world.run(20 * SECOND);
  expect(second!.status("hello").notes).toHaveLength(2);
  first!.host.data.clear();
  world.run(1 * MINUTE);
  expect(second!.status("hello").notes).toEqual([]);
});

test("the files that a smaller number leaves behind are no problem", () => {
  const { world, holders: [ann] } = withFiles({ nodes: 2 }, { keep: 2 });
  ann!.resize("hello", { keep: 1 });
  world.run(20 * SECOND);
  expect(ann!.status("hello")).toMatchObject({ problems: [], notes: [expect.stringContaining("are not in use")] });
});

test.each([2, "every-node"] as const)("keep %j is refused for one replica with files, also while it waits", (keep) => {
  const { world, holders: [home], others: [other] } = withFiles({ nodes: 2 });
  const ask = (file: string | null = "notes.db") =>
    other!.changes.assertDataStays("hello", other!.changes.sizing("hello", { keep }), new Map([[home!.id, file]]));
  expect(ask).toThrow(new RegExp(`on ${home!.name}, such as "notes.db".*\\[cell.data\\].*disposable`));
  expect(() => ask(null)).not.toThrow();
  home!.crash();
  world.run(20 * SECOND);
  expect(ask).toThrow(`cell move hello ${home!.name} ${other!.name} --leave-data`);
});

test("a replica that a smaller number leaves behind ends also while the node with the older files is away", () => {
  const { world, holders: [home], others: [other] } = withFiles({ nodes: 2 });
  home!.resize("hello", { keep: 2 });
  world.settle();
  other!.host.write("hello");
  home!.crash();
  world.run(20 * SECOND);
  other!.resize("hello", { keep: 1 });
  world.run(10 * SECOND);
  expect(world.running("hello")).toEqual([]);
  home!.start();
  world.settle();
  expect(world.replicaNodes("hello")).toEqual([home!]);
});

/** One fault, or one command that does not say to leave files. */
function disturb(world: SimulatedFleet, chance: Random, sizing: Partial<Sizing>, word: string): void {
  const { network } = world.gossip;
  const node = chance.pick(world.nodes);
  const other = chance.pick(world.nodes);
  const command = (act: () => void) => () => node.isUp && !node.core.spreader.isListening && act();
  try {
    chance.pick([
      () => node.crash(),
      () => node.isUp || node.start(),
      () => node.isUp || node.start(),
      () =>
        network.partition([world.nodes.filter(() => chance.withProbability(0.5)).map(({ gossip }) => gossip.address)]),
      () => network.heal(),
      () => node.host.isDiskFull = !node.host.isDiskFull,
      // A node that has never met another one cannot know of the files.
      command(() => node.core.plan("hello") && node.keep("hello", chance.pick([word, `bad-${word}`]), sizing)),
      command(() => node.rollback("hello")),
      command(() => node.resize("hello", { restarts: chance.integer(1, 9), isStopped: chance.withProbability(0.2) })),
      command(() => node.move("hello", chance.pick(world.nodes), other)),
      command(() => node.remove("hello")),
    ])();
  } catch (error) {
    if (!(error instanceof CellError) || error.code === "INTERNAL") throw error;
  }
}

function storm(seed: number): void {
  const chance = new Random(seed);
  const nodes = Array.from({ length: chance.integer(3, 5) }, () => ({ capacity: chance.pick([0.5, 1, 4]) }));
  const skews = nodes.map(() => ({ offsetMs: chance.integer(-4, 4) * MINUTE }));
  const link = { loss: chance.pick([0, 0.05]), duplication: 0.02, reordering: 0.1 };
  const sizing = { keep: chance.pick([1, "exactly-one"] as const) };
  const { world, holders } = withFiles({ seed, nodes, later: 1, link, skew: (node) => skews[node]! }, sizing);
  let home = holders[0]!;
  for (let round = 0; round < 2; round++) {
    world.starts.length = 0;
    for (let step = 0; step < 20; step++) {
      disturb(world, chance, sizing, `v${round}-${step}`);
      world.run(chance.pick([0, 100, 3 * SECOND, 12 * SECOND, 70 * SECOND]));
    }
    world.gossip.network.heal();
    for (const node of world.nodes) {
      node.host.isDiskFull = false;
      if (!node.isUp) node.start();
    }
    world.until(() => world.agrees() && world.gossip.agrees(), "the nodes meet");
    world.run(10 * SECOND);
    home.keep("hello", "last", sizing);
    world.settle(10 * MINUTE);
    expect([startedOn(world), world.running("hello")]).toEqual([[home.name], [`${home.name} last`]]);
    expect(home.status("hello").problems).toEqual([]);
    // A user says so: from now on the files of the target count.
    const target = chance.pick(world.nodes.filter((node) => node !== home));
    target.move("hello", home, target, true);
    world.settle();
    (home = target).host.write("hello");
    world.run(5 * SECOND);
    world.settle();
  }
}

test("in any storm, one replica with files starts on no other node unless a user says so", () => {
  forEachSeed({ file: import.meta.path, test: "in any storm", count: seedCount(2, 60, 600) }, storm);
}, SOAK_LIMIT_MS);
