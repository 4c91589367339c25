import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { chooseSeeds } from "../../base/sim/mod.ts";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { Platter } from "./testing/simulated_disk.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { MISTAKES, World } from "./testing/world.ts";

const FAULTS: Record<string, (world: World, node: SimulatedNode) => void> = {
  "power cut": (_, node) => node.cutPower(),
  "reboot": (_, node) => (node.cutPower(), node.startAgent()),
  "reboot of all": (world) => world.nodes.forEach((node) => (node.cutPower(), node.startAgent())),
  "restart of the agent": (_, node) => node.startAgent(),
  "full disk": (_, node) => void (node.platter.isFull = true),
  "one-way cut": (world, node) => void node.cutFrom.add(world.random.pick(world.nodes).id),
  "cut from the store": (_, node) => void node.cutFrom.add("store"),
  "lossy network": (world) => void (world.lossRate = 0.1),
  "wrong placement": (world) => void (world.misplaced = world.nodes.filter(() => world.random.withProbability(0.6))),
  // As when the owner's virtual machine was paused. Writes have to be safe without the lease.
  "early end of the lease": (world) => {
    world.lease = { fence: world.lease.fence + 100, untilMs: world.timeline.now };
    world.misplaced = world.nodes;
    world.owner?.cutFrom.add("store");
  },
  "new disk": (world, node) =>
    whileAllAreInSync(world, () => (node.cutPower(), node.platter = new Platter(), node.startAgent())),
  "damage": (world, { platter }) =>
    whileAllAreInSync(
      world,
      () =>
        platter.state?.role === "follower" &&
        Object.assign(platter, { rows: new Set(), synced: new Set(), isDamaged: true }),
    ),
  "repair": repair,
  "another repair": repair,
};

/** The promise covers the loss of one disk at a time. Damage is found when a copy is chosen, and not after that. */
function whileAllAreInSync(world: World, fault: () => unknown): void {
  const isWhole = ({ id, node }: { id: string; node: string }): boolean =>
    world.node(node).platter.state?.id === id && !world.node(node).platter.isDamaged;
  const isSettled = world.misplaced.length === 0 && world.owner?.replica?.mayRun &&
    world.nodes.filter(({ replica }) => replica?.wantsLease).length === 1;
  if (isSettled && world.stored.record?.inSync.filter(isWhole).length === 3) fault();
}

function repair(world: World): void {
  world.lossRate = 0;
  world.misplaced = [];
  for (const node of world.nodes) {
    node.cutFrom.clear();
    node.platter.isFull = false;
    if (node.replica === undefined) node.startAgent();
  }
}

async function storm(seed: number, mistake?: typeof MISTAKES[number]): Promise<World> {
  const world = new World(seed, 2 + seed % 3, mistake);
  const { random } = world;
  if (random.withProbability(0.25)) world.settings.minCopies = 1;
  for (let round = 0; round < 25; round++) {
    await world.run(random.integer(0, random.pick([300, 3 * SECOND, 20 * SECOND])));
    world.isBusy = (seed + round) % 4 > 0;
    const name = random.pick(Object.keys(FAULTS));
    const node = random.pick([...world.nodes, world.owner ?? world.nodes[0]!]);
    world.note(`${name} at ${node.id}`);
    FAULTS[name]!(world, node);
  }
  repair(world);
  await world.run(40 * SECOND);
  return world;
}

test("no answered write is lost in a storm of faults, and afterwards all copies are back", async () => {
  for (const seed of chooseSeeds(seedCount(4, 100, 2000))) {
    const world = await storm(seed).catch((error: Error) =>
      Promise.reject(new Error(`CELL_SEED=${seed}: ${error.message}`))
    );
    const { inSync, owner } = world.stored.record!;
    // A crashed owner whose only other copy has lost its disk waits for a user.
    const needsUser = inSync.length > 1 &&
      inSync.every(({ id, node }) => id === owner || world.node(node).platter.state?.id !== id);
    if (needsUser && world.owner === undefined) continue;
    expect([await world.run(10 * SECOND) > 0, inSync.length], `CELL_SEED=${seed}\n${world.history()}`).toEqual([
      true,
      Math.min(3, world.nodes.length),
    ]);
  }
}, SOAK_LIMIT_MS);

test("a power cut at any step of a start and a move loses nothing", async () => {
  const STEPS = 400;
  for (let fatal = 1; fatal < STEPS; fatal += Math.ceil(STEPS / seedCount(8, STEPS, STEPS))) {
    const world = new World(1, 3);
    let steps = 0;
    world.onStep = (node) =>
      void (++steps === fatal && world.timeline.after(0, () => (node.cutPower(), node.startAgent())));
    await world.run(3 * SECOND);
    world.misplaced = [world.node("bob")];
    await world.run(3 * SECOND);
    world.misplaced = [];
    await world.run(25 * SECOND);
    expect(await world.run(5 * SECOND), `step ${fatal}\n${world.history()}`).toBeGreaterThan(0);
  }
}, SOAK_LIMIT_MS);

test.each(MISTAKES.slice(0, seedCount(4, MISTAKES.length, MISTAKES.length)))(
  "the storm finds the mistake: %s",
  async (mistake) => {
    const search = async (): Promise<void> => {
      for (let seed = 1; seed <= 300; seed++) await storm(seed, mistake);
    };
    await expect(search()).rejects.toThrow("invariant:");
  },
  SOAK_LIMIT_MS,
);
