/** An owner loses power while a rollback, which has no trial to undo, takes `[cell.data]` from its service. */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { CURRENT } from "../../cluster/fleet/core/testing/hello_service_fixture.ts";
import { SERVICE } from "./testing/releases.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World } from "./testing/world.ts";

interface Scene {
  readonly world: World;
  readonly owner: SimulatedNode;
  readonly followers: readonly SimulatedNode[];
}

/** The owner is off, and its disk has none of the answered writes. */
function afterPowerCut(): Scene {
  const nodes = [CURRENT, CURRENT, CURRENT];
  const world = new World({ seed: 1, nodes, firstRelease: "uncopied", settings: { copies: 3 } });
  world.deploy(world.serving!, "good");
  world.until(() => world.isSettled && world.store.stored.record!.isComplete, "the copies are not made");
  world.untilWritten();
  const owner = world.serving!;
  owner.platter.synced = new Set();
  owner.cutPower();
  return { world, owner, followers: world.nodes.filter((node) => node !== owner) };
}

function rollBack({ member, member: { changes } }: SimulatedNode): void {
  const code = changes.rollback(SERVICE, changes.earlier(SERVICE, undefined), undefined);
  member.commit(SERVICE, changes.publish(SERVICE, changes.sizing(SERVICE, { where: [] }), code));
}

/** The world's invariants check that the answers have all writes. */
function expectReturn(world: World): void {
  world.until(() => world.serving !== undefined, "the service does not return", MINUTE);
  expect([world.serving!.worker!.release.number, world.serving!.platter.state?.role]).toEqual([3, "detached"]);
}

function expectNoRecovery({ world, owner }: Scene): void {
  const { record } = world.store.stored;
  world.run(30 * SECOND);
  expect([world.store.stored.record, owner.member.core.plan(SERVICE)!.size.hasCopies]).toEqual([record, false]);
}

test("the release starts on a follower's copy when the interrupted owner is back", () => {
  const { world, followers } = afterPowerCut();
  rollBack(followers[0]!);
  world.repair();
  expectReturn(world);
});

test("the recovery survives a power cut of the follower that has taken over", () => {
  const { world, followers } = afterPowerCut();
  rollBack(followers[0]!);
  world.repair();
  const next = (): SimulatedNode | undefined => followers.find(({ platter }) => platter.state?.role === "owner");
  world.until(() => next() !== undefined, "no follower takes over", MINUTE);
  next()!.cutPower();
  world.repair();
  expectReturn(world);
});

test("no recovery begins until the store confirms that no other node has taken over", () => {
  const scene = afterPowerCut();
  rollBack(scene.followers[0]!);
  scene.world.store.isDown = true;
  scene.owner.startAgent();
  expectNoRecovery(scene);
  scene.world.repair();
  expectReturn(scene.world);
});

test("no recovery begins while a later owner is away, which may have run the release", () => {
  const scene = afterPowerCut();
  scene.world.untilWritten();
  const later = scene.world.serving!;
  later.cutPower();
  rollBack(scene.followers.find((node) => node !== later)!);
  scene.owner.startAgent();
  expectNoRecovery(scene);
  scene.world.repair();
  expectReturn(scene.world);
});

test("no recovery begins while only nodes with Cell 0.2.0 could take over", () => {
  const scene = afterPowerCut();
  rollBack(scene.followers[0]!);
  for (const node of scene.followers) {
    node.member.traits = { ...CURRENT, ignoresExtensions: true };
    node.startAgent();
  }
  scene.owner.startAgent();
  expectNoRecovery(scene);
});

test("an interrupted owner reports files even if none is left, so that Cell 0.2.0 starts no substitute", () => {
  const { world, owner, followers } = afterPowerCut();
  rollBack(followers[0]!);
  world.repair();
  world.run(5 * SECOND);
  const report = followers[0]!.member.core.plan(SERVICE)!.reports.get(owner.member.id)!;
  expect([report.isFresh, report.status.hasData]).toEqual([true, true]);
});
