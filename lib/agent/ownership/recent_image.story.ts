/** Disk images that are too young for the store's record to reveal them, under default settings. */
import { expect, test } from "bun:test";
import { MS, SECOND } from "../../base/mod.ts";
import { seedCount } from "../../base/testing/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World } from "./testing/world.ts";

const SEEDS = Array.from({ length: seedCount(4, 12, 100) }, (_, index) => index + 1);

interface Scene {
  readonly world: World;
  readonly owner: SimulatedNode;
  /** The seed decides their order. */
  readonly followers: readonly [SimulatedNode, SimulatedNode];
}

/** Runs the service until a moment that the seed decides. With two copies, the second follower is a spare node. */
function start(seed: number, copies = 3): Scene {
  const world = new World({ seed, nodes: [CURRENT, CURRENT, CURRENT], settings: { copies } });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  world.writeShare = 0.8;
  world.run(world.random.integer(0, 12 * SECOND));
  const owner = world.serving!;
  const others = world.nodes.filter((node) => node !== owner);
  if (copies === 3 ? seed % 2 === 0 : others[0]!.platter.state === undefined) others.reverse();
  return { world, owner, followers: [others[0]!, others[1]!] };
}

/** Takes an image of `node`, cuts the power of `stopped` after further writes, and restores it. Returns the answered rows. */
function restore({ world }: Scene, node: SimulatedNode, stopped: readonly SimulatedNode[]): ReadonlySet<string> {
  const image = node.platter.image();
  world.untilWritten();
  world.untilWritten();
  world.run(world.random.integer(0, 2 * SECOND));
  const answered = world.invariants.answeredRows(node.platter.state!.history);
  for (const one of [node, ...stopped]) one.cutPower();
  Object.assign(node.platter, image);
  node.cutPower();
  world.invariants.restored.add(node.name);
  return answered;
}

function untilAllFollow(world: World): void {
  world.repair();
  world.untilWritten();
  world.until(() => world.store.stored.record!.isComplete && world.serving !== undefined, "the copies do not return");
}

function expectNoAlarm({ nodes }: World): void {
  expect(nodes.filter(({ platter }) => platter.reported.size > 0).map(({ name }) => name)).toEqual([]);
}

const RESTORES = [
  { image: "a follower", down: "no other node" },
  { image: "a follower", down: "the owner" },
  { image: "a follower", down: "all nodes" },
  { image: "the owner", down: "no other node" },
  { image: "the owner", down: "all nodes" },
] as const;

test.each(RESTORES.flatMap((one) => SEEDS.map((seed) => ({ ...one, seed }))))(
  "the newer copy wins over an image of $image after a power cut of $down (seed $seed)",
  ({ image, down, seed }) => {
    const scene = start(seed);
    const { world, owner, followers } = scene;
    const restored = image === "the owner" ? owner : followers[0];
    const answered = restore(
      scene,
      restored,
      { "no other node": [], "the owner": [owner], "all nodes": world.nodes }[down],
    );
    for (const node of [restored, ...followers]) if (node.agent === undefined) node.startAgent();
    world.untilWritten();
    untilAllFollow(world);
    expect(answered.isSubsetOf(world.serving!.platter.rows)).toBe(true);
    expectNoAlarm(world);
  },
);

test.each(SEEDS.flatMap((seed) => [[false, seed], [true, seed]] as const))(
  "a follower that was away when an image took over keeps and reports its writes (no longer needed: %j, seed %d)",
  (isSurplus, seed) => {
    const scene = start(seed);
    const { world, owner, followers: [restored, absent] } = scene;
    const answered = restore(scene, restored, world.nodes);
    world.invariants.onUnnoticedImage(owner.platter.state!.history);
    world.invariants.restored.add(absent.name);
    for (const node of [restored, owner]) node.startAgent();
    // The service waits if the store's record happens to reveal the image.
    world.until(() => restored.platter.state!.role === "owner", "the image neither takes over nor retires");
    if (isSurplus && !restored.platter.state!.isReset) {
      world.untilWritten();
      world.deploy(restored, "good", { copies: 2 });
      world.until(() => world.store.stored.record!.isComplete, "two copies are not enough");
      absent.startAgent();
      world.until(() => absent.platter.state === undefined, "the surplus copy stays");
    }
    untilAllFollow(world);
    const { rows } = world.serving!.platter;
    expect(answered.isSubsetOf(rows) || answered.isSubsetOf(absent.platter.reported)).toBe(true);
  },
);

test.each(SEEDS)("a former owner keeps and reports what an image of its only follower lacks (seed %d)", (seed) => {
  const scene = start(seed, 2);
  const { world, owner, followers: [restored, spare] } = scene;
  // A replaced owner sets its files aside in any case.
  spare.member.drain();
  const answered = restore(scene, restored, [owner]);
  world.invariants.onUnnoticedImage(owner.platter.state!.history);
  restored.startAgent();
  world.until(() => restored.platter.state!.role === "owner", "the image neither takes over nor retires");
  if (restored.platter.state!.isReset) return expect(answered.isSubsetOf(owner.platter.rows)).toBe(true);
  untilAllFollow(world);
  expect(answered.isSubsetOf(owner.platter.reported)).toBe(true);
});

test.each(SEEDS)("a power cut of all nodes during a write raises no alarm (seed %d)", (seed) => {
  const { world, owner: { platter }, followers } = start(seed);
  const isPartlyCopied = (): boolean => followers[0].platter.rows.size !== followers[1].platter.rows.size;
  world.until(() => platter.rows.size > platter.synced.size && isPartlyCopied(), "no write begins", undefined, 1 * MS);
  for (const node of world.nodes) node.cutPower();
  untilAllFollow(world);
  expectNoAlarm(world);
  expect(world.nodes.some(({ platter }) => platter.state!.isReset)).toBe(false);
});

test.each(SEEDS)("a follower that has kept running takes over alone, and raises no alarm (seed %d)", (seed) => {
  const { world, owner, followers: [successor, other] } = start(seed);
  world.cut(successor, other);
  owner.cutPower();
  world.run(1 * SECOND);
  untilAllFollow(world);
  expectNoAlarm(world);
});

test("an image takes over at last if the follower that is ahead is lost before it can", () => {
  const scenes = SEEDS.map((seed) => start(seed)).filter((scene) => {
    const { world, owner, followers: [restored, newer] } = scene;
    const answered = restore(scene, restored, [owner]);
    const hasGivenWay = (): boolean => restored.agent!.replica().problem === "another copy has later writes";
    restored.startAgent();
    world.until(() => hasGivenWay() || world.serving === newer, "nobody takes over", undefined, 10 * MS);
    if (!hasGivenWay()) return false;
    newer.cutPower();
    world.invariants.onUnnoticedImage(owner.platter.state!.history);
    world.invariants.restored.add(newer.name);
    owner.startAgent();
    world.untilWritten();
    untilAllFollow(world);
    expect(answered.isSubsetOf(newer.platter.reported)).toBe(true);
    return true;
  });
  expect(scenes.length, "the seeds in which placement chooses the image").toBeGreaterThan(0);
});
