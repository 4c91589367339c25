/** An owner loses power while a rollback, which has no trial to undo, takes `[cell.data]` from its service. */
import { expect, test } from "bun:test";
import { COPIES_CONDITION, MINUTE, SECOND } from "../../base/mod.ts";
import { changedSizing } from "../../fleet/core/service_record_edits.ts";
import { derivedLineage } from "../../fleet/core/size_trial.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { SERVICE } from "./testing/releases.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World } from "./testing/world.ts";

interface Scene {
  readonly world: World;
  readonly owner: SimulatedNode;
  readonly followers: readonly SimulatedNode[];
}

/** The owner is off, and its disk has none of the answered writes. */
function afterPowerCut(copies = 3): Scene {
  const nodes = Array.from({ length: Math.max(3, copies) }, () => CURRENT);
  const world = new World({ seed: 1, nodes, firstRelease: "uncopied", settings: { copies } });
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

test("an interrupted owner reports files even if none is left, so that no substitute starts", () => {
  const { world, owner, followers } = afterPowerCut();
  rollBack(followers[0]!);
  world.repair();
  world.run(5 * SECOND);
  const report = followers[0]!.member.core.plan(SERVICE)!.reports.get(owner.member.id)!;
  expect([report.isFresh, report.status.hasData]).toEqual([true, true]);
});

/** All agents have restarted under the release without `[cell.data]`, so none knows the table. */
function withoutTable(copies: number): Scene {
  const scene = afterPowerCut(copies);
  rollBack(scene.followers[0]!);
  scene.world.run(5 * SECOND);
  for (const node of scene.followers) node.cutPower();
  scene.world.repair();
  return scene;
}

test.each([2, 5])("a recovery without the table keeps %d copies, and its settings end with it", (copies) => {
  const { world } = withoutTable(copies);
  expectReturn(world);
  expect(world.nodes.filter(({ platter }) => platter.state !== undefined)).toHaveLength(copies);
  for (const { agent } of world.nodes) expect(agent!.ownership.recoveryCopies(SERVICE)).toBeUndefined();
});

test("no copy recovers the data while an owner that has run without copies is away", () => {
  const { world } = withoutTable(3);
  expectReturn(world);
  world.run(5 * SECOND);
  const detached = world.serving!;
  detached.cutPower();
  const { member } = world.nodes.find((node) => node !== detached)!;
  const { size } = member.core.plan(SERVICE)!;
  const sizing = changedSizing(size, { where: [...size.where, COPIES_CONDITION], keep: "exactly-one" });
  member.commit(SERVICE, [{ ...size, ...sizing, ...derivedLineage(size) }]);
  for (let second = 0; second < 30; second++) {
    world.run(SECOND);
    for (const { agent } of world.nodes) expect(agent?.ownership.recoveryCopies(SERVICE)).toBeUndefined();
  }
});

/** Cuts the power of the node that is to recover the data, before it can take over. */
function loseSuccessor({ world, owner, followers }: Scene): void {
  rollBack(followers[0]!);
  world.repair();
  world.until(() => owner.member.core.plan(SERVICE)?.size.hasCopies === false, "the rollback does not arrive");
  world.until(() => owner.member.core.plan(SERVICE)!.size.hasCopies, "no recovery begins", MINUTE);
  const { moves } = owner.member.core.plan(SERVICE)!.size;
  followers.find(({ member }) => member.id === moves[0]!.node)!.cutPower();
}

test("an interrupted owner that cannot recover the data gives the reason and the remedy", () => {
  const scene = afterPowerCut();
  loseSuccessor(scene);
  for (const node of scene.followers) node.cutPower();
  scene.world.run(30 * SECOND);
  const { core, id } = scene.owner.member;
  expect(core.plan(SERVICE)!.reports.get(id)!.status.attempt).toMatchObject({
    state: "starting",
    reason: expect.stringContaining("deploy it with [cell.data]"),
  });
});
