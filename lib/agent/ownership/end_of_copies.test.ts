/** A service loses `[cell.data]` while its data is not where placement would put a service without that table. */
import { expect, test } from "bun:test";
import { MINUTE, MS, SECOND } from "../../base/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { LEASE_MS } from "../../fleet/exactly_one/lease_renewer.ts";
import { SERVICE } from "./testing/releases.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World, type WorldOptions } from "./testing/world.ts";

interface Scene {
  readonly world: World;
  readonly home: SimulatedNode;
  readonly follower: SimulatedNode;
}

function newWorld(options: Partial<WorldOptions> = {}): World {
  return new World({ seed: 1, nodes: [CURRENT, CURRENT, CURRENT], settings: { copies: 2 }, ...options });
}

function untilCopied(world: World): Scene {
  const withHint = (state: string): SimulatedNode | undefined =>
    world.nodes.find(({ agent }) => agent!.ownership.copyOf(SERVICE)?.state === state);
  world.until(() => withHint("ready") !== undefined, "no copy is made", MINUTE, 10 * MS);
  return { world, home: withHint("owner")!, follower: withHint("ready")! };
}

/** A broken release adds `[cell.data]` to a service with files. It hangs in its start on the node with the files. */
function onBrokenTrial(world: World = newWorld()): Scene {
  const home = world.serving!;
  world.deploy(home, "uncopied");
  world.until(() => world.nodes.every((node) => node === home || !node.platter.state), "the copies stay");
  world.until(() => world.isSettled, "the roll-out hangs");
  world.deploy(home, "broken");
  world.until(() => home.worker?.release.number === 3, "the trial does not begin", MINUTE, 1 * MS);
  home.worker!.process.stall(10 * SECOND);
  world.run(2 * SECOND);
  return untilCopied(world);
}

/** Lets the release fail before the data can move. */
function failTrial(world: World, home: SimulatedNode): void {
  world.store.isDown = true;
  home.worker!.end();
  world.until(() => home.member.core.plan(SERVICE)!.trial === undefined, "the release stays", MINUTE, 1 * MS);
  world.store.isDown = false;
}

function expectRunsOn(world: World, node: SimulatedNode | undefined): void {
  world.run(2 * LEASE_MS);
  expect(world.serving?.name).toBe(node?.name);
}

test("a service stays with data that has failed over, when the release that added [cell.data] is undone", () => {
  const { world, home, follower } = onBrokenTrial();
  home.cutPower();
  home.startAgent();
  expectRunsOn(world, follower);
});

test("a release that adds [cell.data] names no node to which it would return after a failover", () => {
  const { size } = onBrokenTrial().home.member.core.plan(SERVICE)!;
  expect(size.trial!.home).toBeUndefined();
});

test("a move that has not arrived gives no files up, when the release that added [cell.data] is undone", () => {
  const { world, home, follower } = onBrokenTrial();
  const target = world.nodes.find((node) => node !== home && node !== follower)!;
  failTrial(world, home);
  // The follower has not heard of the failure yet.
  follower.member.move(SERVICE, home.member, target.member);
  expectRunsOn(world, home);
});

test.each(["ends the drain", "gives the files up"])(
  "a service waits on a drained last owner until a user %s",
  (way) => {
    const { world, home, follower } = onBrokenTrial();
    const other = world.nodes.find((node) => node !== home && node !== follower)!;
    world.store.isDown = true;
    follower.member.drain();
    world.run(1 * SECOND);
    home.member.drain();
    failTrial(world, home);
    expectRunsOn(world, undefined);
    if (way === "ends the drain") {
      home.member.undrain();
      return expectRunsOn(world, home);
    }
    home.member.move(SERVICE, home.member, other.member, true);
    expect(() => world.run(MINUTE)).toThrow(`${other.name} answers without it`);
  },
);

test("no node stands in for a last owner whose files a power cut has taken", () => {
  const { world, home, follower } = onBrokenTrial();
  follower.killAgent();
  // The owner waits for the follower to get this write, and syncs its files only after that.
  home.platter.rows.add("unanswered");
  failTrial(world, home);
  // The record of the failure has to reach the disk, or the trial would begin again after the power cut.
  world.store.isDown = true;
  world.run(1 * SECOND);
  expect(home.platter.state?.role).toBe("owner");
  home.platter.synced = new Set();
  home.cutPower();
  world.repair();
  world.store.isDown = true;
  expectRunsOn(world, undefined);
  expect(() => home.member.move(SERVICE, home.member, follower.member)).toThrow("--leave-data");
  expect(() => home.member.changes.drain.begin(() => null, true)).toThrow("cell move --leave-data");
  world.repair();
  world.until(() => world.serving === follower, "the follower's copy is not used");
});

test("a release without [cell.data] is undone if the owner is drained at the same time", () => {
  const { world, home, follower } = untilCopied(newWorld());
  world.deploy(follower, "uncopied");
  home.member.drain();
  world.run(LEASE_MS);
  world.untilWritten();
  expect(home.worker).toBeUndefined();
});

test("a former owner does not start without [cell.data] on files from before a move", () => {
  const { world, home, follower } = untilCopied(newWorld());
  home.member.move(SERVICE, home.member, follower.member);
  world.until(() => follower.permit !== undefined, "the lease does not move", MINUTE, 1 * MS);
  world.cut(follower, home);
  world.run(10 * SECOND);
  expect(home.platter.state?.role).toBe("released");
  expect(() => home.agent!.ownership.beforeUncopiedStart(SERVICE)).toThrow("may be outdated");
});

test("the store tells a former owner of the next one", () => {
  const { world, home, follower } = untilCopied(newWorld());
  const isOvertaken = ({ agent }: SimulatedNode): boolean => agent!.replica().isOvertaken;
  expect(isOvertaken(home)).toBe(false);
  home.member.move(SERVICE, home.member, follower.member);
  world.until(() => follower.permit !== undefined, "the lease does not move", MINUTE, 1 * MS);
  world.cut(follower, home);
  world.run(10 * SECOND);
  expect([isOvertaken(home), isOvertaken(follower)]).toEqual([true, false]);
});
