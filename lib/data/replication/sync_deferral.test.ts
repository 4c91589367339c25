import { expect, spyOn, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { TORN_PROBLEM, whyNoOwner } from "./owner_record.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World } from "./testing/world.ts";

/** Returns a world whose owner is about to be torn by a power cut. */
async function skippingSyncs(): Promise<{ world: World; ann: SimulatedNode }> {
  const world = new World(1, 3);
  const ann = world.node("ann");
  Object.assign(world, { isBusy: true, callRate: 1 });
  await world.run(4 * SECOND);
  await untilSkipped(world, ann);
  return { world, ann };
}

async function untilSkipped(world: World, { platter }: SimulatedNode): Promise<void> {
  for (let step = 0; step < 20 && !platter.hasSkippedSync; step++) await world.run(200);
  expect([platter.hasSkippedSync, platter.state!.mayBeTorn]).toEqual([true, true]);
}

test("an owner with one follower lets no sync be put off", async () => {
  const world = new World(1, 2);
  world.isBusy = true;
  expect(await world.run(8 * SECOND)).toBeGreaterThan(0);
  expect(world.owner!.platter.state!.mayBeTorn).toBeUndefined();
});

test.each<[string, (world: World) => unknown]>([
  ["the load ends", (world) => world.isBusy = false],
  ["a follower is lost", (world) => world.node("bob").cutPower()],
  ["the data moves", (world) => world.misplaced = [world.node("bob")]],
  [
    "the followers and the store are lost",
    (world) => ["bob", "cid", "store"].map((id) => world.owner!.cutFrom.add(id)),
  ],
  ["the agent restarts, and a follower is lost", (world) => (world.node("bob").cutPower(), world.owner!.startAgent())],
])("a power cut leaves the owner's disk whole soon after %s", async (_, event) => {
  const { world, ann } = await skippingSyncs();
  event(world);
  await world.run(5 * SECOND);
  ann.cutPower();
  expect([ann.platter.isTorn, ann.platter.state!.mayBeTorn]).toEqual([false, undefined]);
});

test("after a power cut of all, a torn owner cannot take over, and a follower repairs it", async () => {
  const { world, ann } = await skippingSyncs();
  for (const node of world.nodes) node.cutPower();
  ann.startAgent();
  const refusal = rejection(ann.replica!.takeOver(ann.platter.state!));
  expect(await world.run(2 * SECOND)).toBe(0);
  expect((await refusal).message).toContain(TORN_PROBLEM);
  world.node("bob").startAgent();
  expect(await world.run(20 * SECOND)).toBeGreaterThan(0);
  expect([world.owner!.id, ann.platter.isTorn]).toEqual(["bob", false]);
});

test("a torn owner does not go on, even if the store goes back to a record without followers", async () => {
  const { world, ann } = await skippingSyncs();
  const { record } = world.stored;
  ann.cutPower();
  const state = ann.platter.state!;
  const alone = { ...record!, inSync: record!.inSync.filter(({ id }) => id === state.id) };
  expect(whyNoOwner({ ...world.stored, record: alone }, state, true)).toBe(TORN_PROBLEM);
});

test("an owner whose disk fails keeps the record that does not need it", async () => {
  const { world, ann } = await skippingSyncs();
  ann.platter.isFull = true;
  for (const node of world.nodes) if (node !== ann) node.isFit = false;
  world.node("bob").cutPower();
  await world.run(5 * SECOND);
  expect([world.stored.record!.inSync.length, ann.platter.state!.mayBeTorn]).toEqual([3, true]);
});

test.each<[string, (world: World) => unknown]>([
  ["in the background", () => {}],
  ["as it gives the data up", (world) => world.owner!.replica!.leave(SECOND)],
])("an owner whose disk loses a sync %s recovers from a follower", async (_, event) => {
  const { world, ann } = await skippingSyncs();
  ann.platter.losesSync = true;
  event(world);
  await world.run(25 * SECOND);
  expect([world.owner!.id === "ann", ann.platter.losesSync, ann.platter.isTorn]).toEqual([false, false, false]);
});

test("an owner stays if its sync only cannot open a leased journal", async () => {
  const { world, ann } = await skippingSyncs();
  const leased = Object.assign(new Error("resource temporarily unavailable"), { code: "EAGAIN" });
  using sync = spyOn(ann.replica!.owner!.capture, "syncToDisk").mockImplementationOnce(() => Promise.reject(leased));
  await world.run(5 * SECOND);
  expect([sync.mock.calls.length > 1, world.owner?.id, ann.platter.state!.mayBeTorn]).toEqual([true, "ann", undefined]);
});
