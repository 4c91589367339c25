import { expect, test } from "bun:test";
import { CellError, MINUTE, SECOND } from "../../base/mod.ts";
import { IS_SOAK } from "../../base/testing/mod.ts";
import { forEachSeed, Random } from "../../base/sim/mod.ts";
import { isWaitingForFiles } from "./data_placement.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";
import { CURRENT } from "./testing/hello_service_fixture.ts";
import { type SimulatedAgent, wordOf } from "./testing/simulated_agent.ts";

const SERVICES = ["alpha", "beta"];
/** For so long after a crash, other nodes may still count on its instances. */
const UNNOTICED_MS = 30 * SECOND;

/** Each live node runs exactly its share of the release that the records name, and all nodes have the same plan. */
function expectAsPlanned(world: SimulatedFleet): void {
  const [first] = world.fleetAgents;
  // A status shows the end of a roll-out a moment before the record has it.
  const isConcluded = ({ core }: SimulatedAgent) =>
    core.names().every((name) => core.plan(name)!.code.phase !== "rolling");
  world.until(() => world.fleetAgents.every(isConcluded), "the records conclude each roll-out", 10 * SECOND);
  for (const service of first!.core.names()) {
    const { shares, releases: [release], size } = first!.core.plan(service)!;
    const planned = [...size.isStopped ? [] : shares].flatMap(([id, count]) =>
      Array(count).fill(`${world.byId(id).name} ${wordOf(release!.package)}`)
    );
    expect(world.running(service)).toEqual(planned.sort());
    for (const { core, host, id } of world.fleetAgents) {
      expect([...core.plan(service)!.shares]).toEqual([...shares]);
      expect(host.deployed.has(service)).toBe(shares.has(id));
      if (shares.has(id)) {
        expect(host.deployed.get(service)!.beside!.map(({ number }) => number)).toEqual([...release!.beside ?? []]);
      }
    }
  }
}

/** No order ends the last instance of a service that is to run, unless a crash has taken others that were counted on. */
function keepOneUp(world: SimulatedFleet): void {
  world.onEnd = (node, { service, isUp }) => {
    const { releases, size, dataNode } = node.core.plan(service)!;
    // A service must not run without its files while their node is away.
    if (isWaitingForFiles({ dataNode })) return;
    if (!isUp || releases.length === 0 || size.isStopped || world.nowMs - world.crashedAtMs < UNNOTICED_MS) return;
    expect(world.running(service).length, `${node.name} ends the last ${service} at ${world.nowMs}`).toBeGreaterThan(1);
  };
}

function disturb(world: SimulatedFleet, chance: Random, mayCrash: boolean): void {
  const { network } = world.gossip;
  const node = chance.pick(world.nodes);
  const other = chance.pick(world.nodes);
  const half = world.nodes.filter(() => chance.withProbability(0.5)).map(({ gossip }) => gossip.address);
  chance.pick([
    () => mayCrash && node.crash(),
    () => node.isUp || node.start(),
    () => node.isUp || node.start(),
    () => mayCrash && (node.stepsUntilCrash = chance.integer(1, 10)),
    () => network.partition([half]),
    () => network.heal(),
    () => network.cut(node.gossip.address, other.gossip.address),
    () => node.gossip.machine.stall(chance.integer(1, 8) * SECOND),
    () => node.host.isDiskFull = !node.host.isDiskFull,
    () => node.host.data.add(chance.pick(SERVICES)),
  ])();
}

function command(world: SimulatedFleet, chance: Random, word: string): void {
  const ready = world.fleetAgents.filter(({ core, gossip }) => !core.spreader.isListening && !gossip.machine.isStalled);
  if (ready.length === 0) return;
  const node = chance.pick(ready);
  const service = chance.pick(SERVICES);
  const keep = chance.pick([1, 1, 2, 3, 6, "every-node"] as const);
  try {
    chance.pick([
      () => node.keep(service, word, { keep, spread: chance.pick(["node", "region"] as const) }),
      () => node.keep(service, word),
      () => node.keep(service, `bad-${word}`, chance.pick([{}, { keep }])),
      () => node.keepSpecies(service, `${chance.pick(["a", "b", "c", "d", "bad-e"])}${word}`, { parallel: true }),
      () => node.keepSpecies(service, `${chance.pick(["", "bad-"])}${word}`, { canary: 0.05 }, 10 * SECOND),
      () => node.removeSpecies(service, chance.pick(["a", "b", "v"])),
      () => node.resize(service, { keep }),
      () => node.resize(service, { restarts: node.changes.require(service).size.restarts + 1 }),
      () => node.rollback(service),
      () => node.move(service, chance.pick(world.nodes), chance.pick(world.nodes), true),
      () => node.drain(true),
      () => node.undrain(),
      () => chance.withProbability(0.3) && node.remove(service),
    ])();
  } catch (error) {
    if (!(error instanceof CellError) || error.code === "INTERNAL") throw error;
  }
}

function storm(seed: number): void {
  const chance = new Random(seed);
  const nodes = Array.from({ length: chance.integer(2, 6) }, () => ({
    ...CURRENT,
    region: chance.pick(["eu", "us"]),
    capacity: chance.pick([0.5, 1, 4]),
  }));
  const skews = nodes.map(() => ({ offsetMs: chance.integer(-4, 4) * MINUTE, drift: chance.integer(-100, 100) / 1e6 }));
  const link = { loss: chance.pick([0, 0.05, 0.2]), duplication: 0.02, reordering: 0.1 };
  const world = new SimulatedFleet({ seed, nodes, link, skew: (node) => skews[node]! });
  const mayCrash = chance.withProbability(0.7);
  keepOneUp(world);
  for (let step = 0; step < 30; step++) {
    if (chance.withProbability(0.6)) command(world, chance, `v${step}`);
    else disturb(world, chance, mayCrash);
    world.run(chance.pick([0, 100, 1 * SECOND, 3 * SECOND, 12 * SECOND]));
  }
  world.gossip.network.heal();
  for (const node of world.nodes) {
    for (const { gossip } of world.nodes) world.gossip.network.restoreLink(node.gossip.address, gossip.address);
    node.host.isDiskFull = false;
    node.stepsUntilCrash = Infinity;
  }
  world.run(10 * SECOND);
  for (const node of world.nodes) {
    if (!node.isUp) node.start();
    node.undrain();
  }
  world.settle(10 * MINUTE);
  expectAsPlanned(world);
  for (const { core } of world.nodes) expect(Object.values(core.records.refused)).toEqual([0, 0, 0, 0, 0, 0]);
}

test.each([1, 2, 3, 4, 859237221, 1217964917])(
  "after storm %d of commands and faults, all nodes run exactly the plan",
  storm,
);

// A failure names the seed that replays it, also outside of `make soak`.
test.if(IS_SOAK || process.env["CELL_SEED"] !== undefined)(
  "after any storm of commands and faults, all nodes run exactly the plan",
  () => {
    forEachSeed({ file: import.meta.path, test: "after any storm", count: 400 }, storm);
  },
  3_600_000,
);

const CHANGES: Record<string, { change(nodes: SimulatedAgent[]): void; word: string }> = {
  "a roll-out": { change: ([writer]) => writer!.keep("alpha", "v2"), word: "v2" },
  "a release that is undone": { change: ([writer]) => writer!.keep("alpha", "bad"), word: "v1" },
  "a drain": { change: ([replicaNode]) => replicaNode!.drain(), word: "v1" },
};

for (const [name, { change, word }] of Object.entries(CHANGES)) {
  test(`${name} comes to its end, whichever node crashes at whichever step`, () => {
    let crashes = 0;
    for (let victim = 0; victim < 3; victim++) {
      for (let step = 1 + (IS_SOAK ? 0 : victim), hasCrashed = true; hasCrashed; step += IS_SOAK ? 1 : 4) {
        const world = new SimulatedFleet({ nodes: 3 });
        world.nodes[0]!.keep("alpha", "v1", { keep: 2 });
        world.settle();
        const nodes = [...new Set([...world.replicaNodes("alpha"), ...world.nodes])];
        keepOneUp(world);
        nodes[victim]!.stepsUntilCrash = step;
        change(nodes);
        world.run(8 * SECOND);
        hasCrashed = !nodes[victim]!.isUp;
        nodes[victim]!.stepsUntilCrash = Infinity;
        if (hasCrashed) nodes[victim]!.start();
        crashes += Number(hasCrashed);
        world.settle();
        expectAsPlanned(world);
        expect(world.running("alpha").map((one) => one.split(" ")[1]), `node ${victim}, step ${step}`).toEqual([
          word,
          word,
        ]);
      }
    }
    expect(crashes).toBeGreaterThan(2);
  }, 3_600_000);
}
