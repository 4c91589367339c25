import { expect, test } from "bun:test";
import { MS, SECOND } from "../../base/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { LEASE_MS } from "../../fleet/exactly_one/lease_renewer.ts";
import { isReserved } from "../../data/replication/mod.ts";
import type { PolicyKeys } from "../../package/data_policy/mod.ts";
import { Platter } from "../../data/replication/testing/simulated_disk.ts";
import { type Mistake, MISTAKES } from "./testing/mistakes.ts";
import { SERVICE } from "./testing/releases.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World, type WorldOptions } from "./testing/world.ts";

const MANUAL: PolicyKeys = { copies: 3, minCopies: 1, failover: "manual" };

function started(
  count: number,
  settings: PolicyKeys,
  options?: Partial<WorldOptions>,
): { world: World; owner: SimulatedNode; other: SimulatedNode } {
  const world = new World({ seed: 1, nodes: Array(count).fill(CURRENT), settings, ...options });
  untilInSync(world, Math.min(count, settings.copies));
  return { world, owner: world.serving!, other: world.nodes.find((node) => node !== world.serving)! };
}

function untilInSync(world: World, count: number): void {
  world.until(() => world.store.stored.record!.inSync.length === count, "the copies are not made");
}

test.each([[1, 3], [2, 1]])(
  "%d node(s) with copies = %d need neither store nor agent, nor a store to boot",
  (count, copies) => {
    const { world, owner, owner: { worker } } = started(count, { copies });
    world.store.isDown = true;
    owner.killAgent();
    world.run(LEASE_MS);
    world.untilWritten();
    owner.startAgent();
    world.run(5 * SECOND);
    expect(owner.worker === worker).toBe(true);
    owner.cutPower();
    owner.startAgent();
    world.untilWritten();
    void owner.agent!.end().then(() => owner.startAgent());
    world.until(() => owner.worker === undefined, "the worker does not end");
    world.untilWritten();
  },
);

test("with manual failover an owner that is cut off writes, nobody replaces it, and a move then has its writes", () => {
  const { world, owner, owner: { worker }, other } = started(3, MANUAL);
  world.isolate(owner);
  world.run(LEASE_MS);
  world.untilWritten();
  expect([owner.worker === worker, owner.platter.state!.reservation!.soleSinceMs]).toEqual([true, expect.any(Number)]);
  owner.cutPower();
  world.run(LEASE_MS);
  expect(world.serving?.name).toBeUndefined();
  owner.startAgent();
  world.untilWritten();
  world.repair();
  world.until(() => world.isSettled && owner.platter.state!.reservation!.record.isComplete, "the copies stay behind");
  world.store.isDown = true;
  world.run(LEASE_MS);
  owner.member.move(SERVICE, owner.member, other.member);
  world.run(5 * SECOND);
  expect(world.serving?.name).toBe(owner.name);
  world.repair();
  world.until(() => world.serving === other, "the service does not move");
  world.untilWritten();
});

test("an owner that is cut off reads after a restart, but only while its copies have the same files", () => {
  const { world, owner, world: { invariants } } = started(3, { copies: 3, failover: "manual" });
  const answersAfter = (change: () => void): boolean => {
    change();
    const { answers } = invariants;
    world.run(LEASE_MS);
    return invariants.answers > answers;
  };
  const reboot = (): void => (owner.platter.sync(), owner.cutPower(), owner.startAgent());
  const reconnect = (): void => {
    world.repair();
    world.until(() => !owner.platter.state!.reservation!.copiedChecksums, "the copies get no batch");
    world.run(5 * SECOND);
  };
  world.writeShare = 0;
  world.run(SECOND);
  expect([() => world.isolate(owner), () => owner.worker!.end(), reboot].map(answersAfter)).toEqual([true, true, true]);

  owner.platter.rows.add("uncopied");
  expect(answersAfter(reboot)).toBe(false);
  reconnect();

  void owner.agent!.end().then(() => (world.isolate(owner), owner.startAgent()));
  world.until(() => owner.worker === undefined, "the worker does not end");
  const { answers } = invariants;
  world.until(() => invariants.answers > answers, "an owner that was shut down in order does not read");
  reconnect();

  // The files of an earlier time are an uncopied write too.
  world.isolate(owner);
  owner.platter.rows.delete("uncopied");
  expect(answersAfter(reboot)).toBe(false);
});

test("the store of reserved data may be recovered without a takeover", () => {
  const { world, owner, owner: { worker } } = started(1, MANUAL);
  world.store.stored = { ...world.store.stored, store: "second" };
  world.until(() => world.store.stored.record!.store === "second", "the record stays outdated");
  expect(owner.worker === worker).toBe(true);
});

test("an owner stops at its first contact after a takeover, and both histories are kept", () => {
  const { world, owner, other } = started(2, MANUAL);
  world.store.isDown = true;
  world.isolate(owner);
  other.takeOver();
  world.until(() => other.worker?.isUp === true, "the takeover starts no worker");
  world.until(() => !owner.platter.synced.isSubsetOf(other.platter.rows), "the old owner does not write");
  expect(other.worker!.fence).toBeGreaterThan(owner.worker!.fence);
  world.repair();
  world.store.isDown = true;
  world.until(() => world.serving === other && owner.worker?.isDraining !== false, "it goes on", 5 * SECOND);
  world.until(() => owner.platter.state!.role === "follower", "the old owner does not follow");
  world.untilWritten();
  expect(world.invariants.areAllKept(world)).toBe(true);
});

/** Two nodes, of which one has been away for so long that the owner has reserved the data. */
function withoutFollower(options?: Partial<WorldOptions>): ReturnType<typeof started> {
  const { world, world: { nodes: [owner, other] } } = started(2, { copies: 2, minCopies: 1 }, options);
  if (world.serving !== owner) owner!.member.move(SERVICE, other!.member, owner!.member);
  world.until(() => world.serving === owner, "the service does not move to the store's node");
  other!.cutPower();
  owner!.isOlder = false;
  owner!.startAgent();
  world.until(() => owner!.soleFence !== undefined, "the data is not reserved");
  return { world, owner: owner!, other: other! };
}

test.each([[[], true], [[0], false]])("a second copy ends the reservation (older workers: %j)", (older, staysUp) => {
  const { world, owner, owner: { worker } } = withoutFollower({ older });
  world.store.isDown = true;
  world.run(LEASE_MS);
  world.repair();
  untilInSync(world, 2);
  world.untilWritten();
  expect([isReserved(world.store.stored.record!), owner.worker === worker]).toEqual([false, staysUp]);
});

/** Switches between the modes while the store is silent, and while the worker stalls. */
function switchDuringFaults(mistake?: Mistake): void {
  const { world, owner } = started(2, { copies: 2 }, { mistake });
  const deploy = (settings: PolicyKeys): void => {
    world.until(() => world.isSettled, "the roll-out hangs");
    world.deploy(owner, "good", settings);
    world.until(() => owner.deployed?.candidate !== undefined, "the release does not begin", LEASE_MS, 10 * MS);
  };
  world.store.isDown = true;
  deploy(MANUAL);
  world.run(LEASE_MS);
  world.repair();
  world.untilWritten();
  deploy({ copies: 1 });
  world.until(() => owner.soleFence !== undefined, "the worker is not alone");
  deploy({ ...MANUAL, minCopies: 2 });
  world.run(5 * SECOND);
  world.untilWritten();
  owner.worker!.process.stall(5 * SECOND);
  deploy({ copies: 2 });
  world.until(() => !isReserved(world.store.stored.record!), "the reservation does not end");
}

test("the modes can be switched during faults", () => {
  expect(() => switchDuringFaults()).not.toThrow();
});

test.each([...MISTAKES])("the simulation finds the mistake: %s", (mistake) => {
  expect(() => switchDuringFaults(mistake)).toThrow(/^invariant: (two owners|an answered write)/);
});

test("an owner that has lost its disk, and the store with it, does not start empty", () => {
  const { world, owner } = started(2, { copies: 2 });
  owner.cutPower();
  Object.assign(owner.platter, new Platter());
  world.store.stored = { store: "second", record: undefined, revision: 0 };
  owner.startAgent();
  world.run(2 * LEASE_MS);
  expect(world.store.stored.record).toBeUndefined();
});

test("an owner that has lost its disk starts no release without [cell.data] on a former owner's outdated report", () => {
  const { world, owner: former } = started(4, { copies: 4 });
  former.cutPower();
  world.untilWritten();
  world.run(2 * SECOND);
  const owner = world.serving!;
  owner.cutPower();
  world.deploy(world.nodes.find(({ agent }) => agent)!, "uncopied");
  Object.assign(owner.platter, new Platter());
  owner.startAgent();
  world.untilWritten();
  expect(world.serving === owner).toBe(false);
});

test("an interrupted owner of reserved data runs a release without [cell.data] on its files", () => {
  const { world, owner, other } = started(2, { copies: 1 });
  owner.cutPower();
  world.deploy(other, "uncopied");
  owner.startAgent();
  world.until(() => world.isSettled && world.serving === owner, "the service does not return");
  expect(owner.platter.state?.role).toBe("detached");
});

test("an owner that learns of its removal stops, because it can no longer learn of a takeover", () => {
  const { world, owner } = started(3, MANUAL);
  world.isolate(owner);
  owner.agent!.depart();
  world.run(LEASE_MS);
  expect(world.serving?.name).toBeUndefined();
});

test("data that a node has reserved in another cluster does not replace this cluster's data", () => {
  const { world, owner, other } = started(2, { copies: 1 });
  const state = owner.platter.state!;
  const foreign = { dataId: "foreign", history: 10 * state.epoch, epoch: 10 * state.epoch };
  const names = { owner: "its copy", inSync: [{ id: "its copy", node: "its former id" }] };
  const record = { ...state.reservation!.record, ...foreign, ...names, reservedEpoch: foreign.epoch };
  other.cutPower();
  other.platter.state = { ...state, ...foreign, id: "its copy", reservation: { record, isAlone: true } };
  world.store.isDown = true;
  other.startAgent();
  world.run(LEASE_MS);
  world.repair();
  world.untilWritten();
  expect(world.serving?.name).toBe(owner.name);
});

test("an owner whose disk was reset to an earlier epoch does not overwrite its followers", () => {
  const { world, owner, other } = started(2, MANUAL);
  const snapshot = owner.platter.image();
  owner.startAgent();
  world.run(LEASE_MS);
  owner.cutPower();
  Object.assign(owner.platter, snapshot);
  owner.startAgent();
  world.run(2 * LEASE_MS);
  expect(world.serving?.name).toBeUndefined();
  other.takeOver();
  world.untilWritten();
});
