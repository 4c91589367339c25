/** The first node of a service's data, and its return after a failover, in the joint simulation. */
import { expect, test } from "bun:test";
import { COPIES_CONDITION, MANUAL_FAILOVER_CONDITION, MINUTE, SECOND } from "../../base/mod.ts";
import { RETURN_AFTER_MS } from "../../fleet/core/data_return.ts";
import { LAPTOP_LABEL } from "../../fleet/core/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { SERVICE } from "./testing/releases.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World } from "./testing/world.ts";

const LIMIT_MS = 2 * MINUTE;
const MARGIN_MS = 30 * SECOND;

/** Two boards, a VPS, and a node that cannot have data. */
function homeStage(
  copies = 3,
  seed = 1,
): { world: World; board: SimulatedNode; other: SimulatedNode; vps: SimulatedNode } {
  const nodes = [CURRENT, CURRENT, { ...CURRENT, isPublic: true }, {}];
  const world = new World({ seed, nodes, settings: { copies } });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  return { world, board: world.nodes[0]!, other: world.nodes[1]!, vps: world.nodes[2]! };
}

/** Turns the owner off for a minute, and waits until another node answers. */
function failOver(world: World): void {
  const owner = world.serving!;
  owner.cutPower();
  world.run(MINUTE);
  world.untilWritten();
  owner.startAgent();
}

function expectNoMove(world: World, durationMs: number): void {
  const { epoch } = world.store.stored.record!;
  world.run(durationMs);
  expect(world.store.stored.record!.epoch).toBe(epoch);
}

function untilOn(world: World, node: SimulatedNode, withinMs = MARGIN_MS): void {
  world.until(() => world.serving === node, `the data does not come to ${node.name}`, withinMs);
  world.run(5 * SECOND);
  world.untilWritten();
}

test.each([3, 2])("with %d copies, data starts on the public node and returns there, later each time", (copies) => {
  const { world, vps } = homeStage(copies, copies);
  expect(world.serving?.name).toBe(vps.name);
  for (const waitMs of [RETURN_AFTER_MS, 2 * RETURN_AFTER_MS]) {
    failOver(world);
    expectNoMove(world, waitMs);
    untilOn(world, vps);
  }
  expect(vps.member.status(SERVICE)).toMatchObject({ problems: [], notes: [] });
}, LIMIT_MS);

test("a further failover keeps the preferred owner, whose reboot begins the wait anew", () => {
  const { world, vps } = homeStage();
  failOver(world);
  world.run(RETURN_AFTER_MS - MARGIN_MS);
  vps.cutPower();
  vps.startAgent();
  expectNoMove(world, RETURN_AFTER_MS - MARGIN_MS);
  failOver(world);
  untilOn(world, vps, RETURN_AFTER_MS + MARGIN_MS);
  expectNoMove(world, RETURN_AFTER_MS + MARGIN_MS);
}, LIMIT_MS);

test("an operator's move stands, and its target is preferred from then on", () => {
  const { world, board, other } = homeStage();
  for (const target of [other, board]) {
    board.member.move(SERVICE, world.serving!.member, target.member);
    untilOn(world, target);
    expectNoMove(world, RETURN_AFTER_MS + MARGIN_MS);
  }
  failOver(world);
  untilOn(world, board, RETURN_AFTER_MS + MARGIN_MS);
}, LIMIT_MS);

test.each(["a move", "manual failover", "a drain"])("after a failover, %s ends the return", (command) => {
  const { world, board, other, vps } = homeStage();
  failOver(world);
  const { member } = world.serving!;
  if (command === "a move") member.move(SERVICE, member, member === board.member ? other.member : board.member);
  if (command === "manual failover") member.resize(SERVICE, { where: [COPIES_CONDITION, MANUAL_FAILOVER_CONDITION] });
  world.run(MARGIN_MS);
  if (command === "a drain") vps.member.drain();
  world.run(SECOND);
  vps.member.undrain();
  expectNoMove(world, RETURN_AFTER_MS + MARGIN_MS);
}, LIMIT_MS);

test.each([0, 300, 900])(
  "a node that fails %d ms into the return loses no write, and gets the data later",
  (afterMs) => {
    const { world, vps } = homeStage();
    failOver(world);
    world.until(() => vps.isReady && vps.member.core.plan(SERVICE)?.copies?.target !== undefined, "no return begins");
    world.run(afterMs);
    vps.cutPower();
    world.run(MARGIN_MS);
    world.untilWritten();
    vps.startAgent();
    untilOn(world, vps, 2 * RETURN_AFTER_MS + MARGIN_MS);
  },
  LIMIT_MS,
);

test("the return waits for a command that uses the data", () => {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT, CURRENT], settings: { copies: 3 } });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  const former = world.serving!;
  failOver(world);
  world.run(RETURN_AFTER_MS - MARGIN_MS);
  const hold = world.serving!.agent!.ownership.hold(SERVICE);
  expectNoMove(world, 2 * MARGIN_MS);
  hold.end();
  untilOn(world, former);
}, LIMIT_MS);

/** An owner whose second copy is on a laptop, and a steady node that has yet to join. */
function withLaptop(): { world: World; laptop: SimulatedNode; hasCopy: () => boolean } {
  const nodes = [CURRENT, { ...CURRENT, labels: { [LAPTOP_LABEL]: "1" } }, {}, CURRENT];
  const world = new World({ seed: 1, nodes, later: 1, settings: { copies: 2 } });
  const laptop = world.nodes[1]!;
  const hasCopy = (): boolean => world.store.stored.record!.inSync.some(({ node }) => node === laptop.member.id);
  world.until(hasCopy, "the laptop gets no copy");
  return { world, laptop, hasCopy };
}

test("a laptop's copy moves to a steady node without a gap, and stays there", () => {
  const { world, hasCopy } = withLaptop();
  world.join(MINUTE);
  world.until(() => !hasCopy(), "the copy stays on the laptop", MINUTE, 1);
  const { record } = world.store.stored;
  expect(record!.inSync).toHaveLength(2);
  world.run(2 * MINUTE);
  expect(world.store.stored.record).toMatchObject({ epoch: record!.epoch, inSync: record!.inSync });
}, LIMIT_MS);

test("a laptop to which the data was moved keeps its copy until the data returns", () => {
  const { world, laptop, hasCopy } = withLaptop();
  laptop.member.move(SERVICE, world.serving!.member, laptop.member);
  untilOn(world, laptop);
  laptop.cutPower();
  world.run(MINUTE);
  laptop.startAgent();
  world.until(hasCopy, "the laptop does not catch up");
  world.join(MINUTE);
  world.run(MINUTE);
  expect([hasCopy(), world.serving === laptop]).toEqual([true, false]);
  untilOn(world, laptop, RETURN_AFTER_MS);
}, LIMIT_MS);

test("data does not return to a laptop that nobody chose, but to the steady node that took it over", () => {
  const nodes = [{ ...CURRENT, labels: { [LAPTOP_LABEL]: "1" } }, {}, {}, CURRENT, CURRENT];
  const world = new World({ seed: 1, nodes, later: 2, settings: { copies: 3 } });
  const laptop = world.nodes[0]!;
  while (world.nodes.length < nodes.length) world.join(MINUTE);
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  expect(world.serving?.name).toBe(laptop.name);
  failOver(world);
  expectNoMove(world, RETURN_AFTER_MS + MARGIN_MS);
  const steady = world.serving!;
  failOver(world);
  untilOn(world, steady, RETURN_AFTER_MS + MARGIN_MS);
}, LIMIT_MS);
