import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { inLongRun, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { LEASE_MS } from "../../fleet/exactly_one/lease_renewer.ts";
import { isReserved } from "../../data/replication/mod.ts";
import type { PolicyKeys } from "../../package/data_policy/mod.ts";
import { stayUpStorm } from "./testing/fault_storm.ts";
import { SERVICE } from "./testing/releases.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World, type WorldOptions } from "./testing/world.ts";

const PUBLIC = { ...CURRENT, isPublic: true };
const STAY_UP: PolicyKeys = { copies: 3, stayUp: true };

/** Returns a world whose copies are in sync, with the data on its first node. */
function started(nodes: WorldOptions["nodes"], options?: Partial<WorldOptions>): World {
  const world = new World({ seed: 1, nodes, settings: STAY_UP, ...options });
  untilInSync(world);
  moveTo(world, world.nodes[0]!);
  return world;
}

function untilInSync(world: World): void {
  const count = Math.min(world.options.settings.copies, world.nodes.length);
  world.until(() => world.store.stored.record!.inSync.length === count, "the copies do not catch up");
}

function moveTo(world: World, target: SimulatedNode): void {
  const { member } = world.serving!;
  if (member !== target.member) member.move(SERVICE, member, target.member);
  world.until(() => world.serving === target, "the service does not move");
  untilInSync(world);
  world.run(2 * SECOND);
}

function hasReservation({ store }: World): boolean {
  return isReserved(store.stored.record!);
}

test("with stay_up, a storm of faults and joins loses no answered write, and two owners never answer", () => {
  forEachSeed({ file: import.meta.path, test: "with stay_up, a storm", count: seedCount(2, 100, 1000) }, stayUpStorm);
}, SOAK_LIMIT_MS);

test.each([
  ["two members", [CURRENT, CURRENT]],
  ["the only public node", [PUBLIC, CURRENT, CURRENT]],
])("an owner goes on and reboots while all others are away: %s", (_, nodes) => {
  const world = started(nodes);
  const [owner, ...others] = world.nodes as [SimulatedNode, ...SimulatedNode[]];
  const { worker } = owner;
  for (const node of others) node.cutPower();
  world.run(2 * LEASE_MS);
  world.untilWritten();
  expect(owner.worker === worker).toBe(true);
  owner.cutPower();
  owner.startAgent();
  world.untilWritten();
  world.repair();
  untilInSync(world);
  expect(hasReservation(world)).toBe(true);
});

test.each(
  [
    ["no public node", [CURRENT, CURRENT, CURRENT], STAY_UP],
    ["a second public node", [PUBLIC, PUBLIC, CURRENT], STAY_UP],
    ["another public node", [CURRENT, PUBLIC, CURRENT], STAY_UP],
    ['failover = "automatic"', [PUBLIC, CURRENT, CURRENT], { ...STAY_UP, failover: "automatic" }],
  ] as const,
)("the data fails over by itself with %s", (_, nodes, settings) => {
  const world = started(nodes, { settings });
  world.nodes[0]!.cutPower();
  world.untilWritten();
  expect(world.serving === world.nodes[0]).toBe(false);
});

test("an owner with a lease goes on alone only when the store has recorded that", () => {
  const world = started([CURRENT, CURRENT, CURRENT], { settings: { copies: 2, stayUp: true } });
  const follower = world.nodes.find(({ platter }) => platter.state?.role === "follower")!;
  world.store.isDown = true;
  world.cut(world.nodes[0]!, follower);
  world.run(SECOND);
  const { writes } = world.invariants;
  world.run(5 * SECOND);
  expect(world.invariants.writes).toBe(writes);
  world.store.isDown = false;
  world.untilWritten();
  expect(world.store.stored.record!.inSync.map(({ node }) => node)).not.toContain(follower.member.id);
});

test("min_copies wins over stay_up", () => {
  const world = started([CURRENT, CURRENT], { settings: { ...STAY_UP, minCopies: 2 } });
  world.nodes[1]!.cutPower();
  world.run(SECOND);
  const { writes } = world.invariants;
  world.run(LEASE_MS);
  expect(world.invariants.writes).toBe(writes);
});

test("a third member ends the reservation, but not while the store is away", () => {
  const world = started([CURRENT, CURRENT, CURRENT], { later: 1 });
  const [owner, follower] = world.nodes as [SimulatedNode, SimulatedNode];
  const { worker } = owner;
  world.store.isDown = true;
  world.run(LEASE_MS);
  world.join(SECOND);
  world.run(5 * SECOND);
  follower.cutPower();
  world.run(5 * SECOND);
  world.untilWritten();
  world.repair();
  untilInSync(world);
  world.until(() => !hasReservation(world), "the reservation does not end");
  expect(owner.worker === worker).toBe(true);
});

inLongRun("data that has failed over to the only public node does not return to a board", () => {
  const world = started([CURRENT, PUBLIC, CURRENT]);
  const [board, vps, other] = world.nodes as [SimulatedNode, SimulatedNode, SimulatedNode];
  other.member.commit("", [other.member.changes.drain.begin(() => "notes.db", false)]);
  world.run(5 * SECOND);
  board.cutPower();
  world.until(() => world.serving === vps && hasReservation(world), "the public node does not take over");
  world.repair();
  world.run(5 * MINUTE);
  expect(world.serving?.name).toBe(vps.name);
});
