import { expect, test } from "bun:test";
import { MS, SECOND } from "../../base/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { LAPTOP_LABEL } from "../../fleet/core/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { LEASE_MS } from "../../fleet/exactly_one/lease_renewer.ts";
import { Platter } from "../../data/replication/testing/simulated_disk.ts";
import { busyStorm, storm } from "./testing/fault_storm.ts";
import { SERVICE } from "./testing/releases.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World } from "./testing/world.ts";

function withTwoCopies(): { world: World; owner: SimulatedNode; follower: SimulatedNode } {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT], settings: { copies: 2 } });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  return { world, owner: world.serving!, follower: world.nodes.find((node) => node !== world.serving)! };
}

test("in a storm of faults no answered write is lost, two owners never answer, and the service returns", () => {
  const count = seedCount(1, 100, 1000);
  forEachSeed({ file: import.meta.path, test: "in a storm", count, regressions: [143, 166, 300, 639, 653] }, storm);
}, SOAK_LIMIT_MS);

test("while a busy worker puts off its syncs, no torn copy counts or owns the data", () => {
  forEachSeed({ file: import.meta.path, test: "while a busy worker", count: seedCount(1, 50, 1000) }, busyStorm);
}, SOAK_LIMIT_MS);

test("a worker outlives a restart of its agent, and a move does not wait for the lease to expire", () => {
  const { world, owner, owner: { worker }, follower } = withTwoCopies();
  owner.startAgent();
  world.run(LEASE_MS);
  world.untilWritten();
  expect(owner.worker === worker).toBe(true);
  owner.member.move(SERVICE, owner.member, follower.member);
  world.until(() => world.serving === follower, "the move is slow", LEASE_MS / 2);
  world.untilWritten();
});

test("a new owner has the lease before its data, and starts no worker in between", () => {
  const { world, owner, follower } = withTwoCopies();
  owner.member.move(SERVICE, owner.member, follower.member);
  world.until(() => follower.permit !== undefined, "the lease does not move", LEASE_MS, 1 * MS);
  world.store.isDown = true;
  world.run(3 * SECOND);
  expect([follower.platter.state?.role, world.serving?.name]).toEqual(["follower", undefined]);
  world.repair();
  world.untilWritten();
});

test("the data of a stopped service has an owner only during a hold", () => {
  const { world, owner: { member, agent } } = withTwoCopies();
  const { ownership } = agent!;
  member.resize(SERVICE, { isStopped: true });
  world.until(() => ownership.isUnwanted(SERVICE), "the lease stays");
  const hold = ownership.hold(SERVICE);
  world.run(2 * SECOND);
  expect([ownership.owns(SERVICE), world.serving?.name]).toEqual([true, undefined]);
  hold.end();
  world.run(1 * SECOND);
  expect([ownership.owns(SERVICE), world.store.key]).toEqual([false, undefined]);
});

test("a release without [cell.data] is undone if the owner crashes before it has released the data, and passes later", () => {
  const { world, owner, follower } = withTwoCopies();
  expect(() => owner.agent!.ownership.beforeUncopiedStart(SERVICE)).toThrow("still being copied");
  expect(() => follower.agent!.ownership.beforeUncopiedStart(SERVICE)).toThrow("may be outdated");
  owner.cutPower();
  world.deploy(follower, "uncopied");
  owner.startAgent();
  world.untilWritten();
  expect(follower.member.core.plan(SERVICE)!.code.failure?.reason).toEndWith("before you remove that table");
  world.deploy(follower, "uncopied");
  world.until(() => owner.platter.state === undefined, "the surplus copy stays");
  expect(world.serving?.platter.state?.role).toBe("detached");
});

test("a follower takes over from an owner that returns empty, also if a release drops [cell.data] meanwhile", () => {
  const { world, owner, follower } = withTwoCopies();
  owner.cutPower();
  world.deploy(follower, "uncopied");
  Object.assign(owner.platter, new Platter());
  owner.startAgent();
  world.untilWritten();
  expect(world.serving?.name).toBe(follower.name);
});

test("no follower displaces files that are no copy, since they may be newer", () => {
  const { world, owner } = withTwoCopies();
  owner.cutPower();
  owner.platter.state = undefined;
  owner.platter.rows.add("written without [cell.data]");
  owner.startAgent();
  world.run(2 * LEASE_MS);
  expect(world.serving?.name).toBeUndefined();
  expect(owner.agent!.ownership.problem(SERVICE)).toStartWith("its copy is not in sync");
});

test("an owner that is cut off names the absent nodes as the cause of its stop", () => {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT, CURRENT], settings: { copies: 3 } });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  const owner = world.serving!;
  world.isolate(owner);
  world.run(4 * LEASE_MS);
  const causedBy = world.nodes.filter((node) => node !== owner).map(({ name }) => name);
  expect(owner.member.status(SERVICE).findings).toMatchObject([{ subject: owner.name, causedBy }]);
});

test("absent laptops are not taken for the cause of a stop", () => {
  const laptop = { ...CURRENT, labels: { [LAPTOP_LABEL]: "1" } };
  const world = new World({
    seed: 1,
    nodes: [{ ...CURRENT, isPublic: true }, laptop, laptop],
    settings: { copies: 3 },
  });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  const owner = world.nodes[0]!;
  world.isolate(owner);
  world.run(4 * LEASE_MS);
  expect(owner.member.status(SERVICE).findings!.map(({ causedBy = [] }) => causedBy)).toEqual([[]]);
});

test("a node that has given up a surplus copy reports none", () => {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT, CURRENT], settings: { copies: 2 } });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  const { member } = world.serving!;
  member.move(SERVICE, member, world.nodes.find(({ platter }) => platter.state === undefined)!.member);
  const countCopies = (): number => world.nodes.filter(({ platter }) => platter.state !== undefined).length;
  world.until(() => countCopies() === 3, "the target gets no copy");
  world.until(() => countCopies() === 2, "the surplus copy stays");
  world.run(2 * SECOND);
  expect(member.status(SERVICE).copies).toHaveLength(2);
});
