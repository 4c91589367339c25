/** After a partition, the release is from one side and the settings are from the other. They differ in `[cell.data]`. */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import type { Plan } from "../../fleet/core/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { type ReleaseKind, SERVICE } from "./testing/releases.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World } from "./testing/world.ts";

interface Scene {
  readonly world: World;
  readonly home: SimulatedNode;
  /** A node without a copy. */
  readonly spare: SimulatedNode;
}

function running(kind: ReleaseKind): Scene {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT, CURRENT], settings: { copies: 2 } });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  const home = world.serving!;
  const spare = world.nodes.find(({ platter }) => platter.state === undefined)!;
  world.deploy(home, kind);
  world.until(() => world.isSettled, "the roll-out hangs");
  return { world, home, spare };
}

function planOn({ member }: SimulatedNode): Plan {
  return member.core.plan(SERVICE)!;
}

/** A release passes on `home`. A later `command` on the spare node, which is cut off, brings the old settings back. */
function merge({ world, home, spare }: Scene, kind: ReleaseKind, command: () => void): void {
  world.isolate(spare);
  world.deploy(home, kind);
  world.run(1 * SECOND);
  command();
  world.until(() => planOn(home).code.phase === "done", "the release does not pass");
  world.repair();
  world.until(() => world.isSettled, "the records do not merge");
  expect(planOn(home).size.hasCopies).toBe(kind === "uncopied");
}

function expectAnswers({ world, home }: Scene, hasCopies: boolean): void {
  world.run(30 * SECOND);
  const { answers } = world.invariants;
  world.until(() => world.invariants.answers > answers, "the service answers no call", 10 * SECOND);
  expect([world.serving?.name, planOn(home).size.hasCopies]).toEqual([home.name, hasCopies]);
}

test("the settings get [cell.data] from the release, and no worker runs until then", () => {
  const scene = running("uncopied");
  merge(scene, "good", () => scene.spare.member.resize(SERVICE, { keep: 2 }));
  scene.world.run(5 * SECOND);
  expect(scene.world.serving?.name).toBeUndefined();
  expect(scene.home.member.status(SERVICE).problems.join()).toContain("differ in [cell.data]");
  expectAnswers(scene, true);
  expect(planOn(scene.home).size.keep).toBe("exactly-one");
});

test.each(["good", "uncopied"] as const)("a stop outlasts the repair of the settings (%s release)", (kind) => {
  const scene = running(kind === "good" ? "uncopied" : "good");
  merge(scene, kind, () => scene.spare.member.resize(SERVICE, { isStopped: true }));
  scene.world.run(30 * SECOND);
  expect(planOn(scene.home).size).toMatchObject({ isStopped: true, hasCopies: kind === "good" });
  scene.home.member.resize(SERVICE, { isStopped: false });
  expectAnswers(scene, kind === "good");
});

test.each([false, true])("a move of the copies gives no files up (stopped: %p)", (isStopped) => {
  const scene = running("good");
  const { world, home, spare } = scene;
  merge(scene, "uncopied", () => {
    spare.member.move(SERVICE, home.member, spare.member);
    spare.member.resize(SERVICE, { isStopped });
  });
  world.run(30 * SECOND);
  home.member.resize(SERVICE, { isStopped: false });
  expectAnswers(scene, false);
});

test("the settings keep [cell.data] while the last owner is away", () => {
  const scene = running("good");
  const { world, home, spare } = scene;
  merge(scene, "uncopied", () => spare.member.resize(SERVICE, { isStopped: true }));
  home.cutPower();
  world.run(MINUTE);
  expect(planOn(spare).size.hasCopies).toBe(true);
  spare.member.resize(SERVICE, { isStopped: false });
  world.repair();
  expectAnswers(scene, false);
});

test("a release on trial without [cell.data] is undone if the settings have that table", () => {
  const scene = running("good");
  const { world, home, spare } = scene;
  world.isolate(spare);
  world.deploy(spare, "uncopied");
  world.run(2 * SECOND);
  home.member.resize(SERVICE, { restarts: 1 });
  world.repair();
  expectAnswers(scene, true);
  expect(planOn(home).code.failure?.reason).toContain("differ in [cell.data]");
});

test("a rollback without [cell.data] runs on the node to which the other side has moved the data", () => {
  const { world, home, spare } = running("uncopied");
  const { member, member: { changes } } = spare;
  const target = world.nodes.find((node) => node !== home && node !== spare)!;
  world.deploy(home, "good");
  world.until(() => world.isSettled, "the roll-out hangs");
  world.isolate(spare);
  const code = changes.rollback(SERVICE, changes.earlier(SERVICE, undefined), undefined);
  member.commit(SERVICE, changes.publish(SERVICE, changes.sizing(SERVICE, { where: [] }), code));
  world.run(2 * SECOND);
  home.member.move(SERVICE, home.member, target.member);
  world.until(() => world.serving === target, "the data does not move");
  world.untilWritten();
  world.repair();
  world.until(() => world.isSettled, "the records do not merge");
  expectAnswers({ world, home: target, spare }, false);
});

test("repaired settings are undone with their release", () => {
  const { world, home, spare } = running("uncopied");
  world.isolate(spare);
  world.deploy(spare, "broken");
  world.run(2 * SECOND);
  home.member.resize(SERVICE, { keep: 1 });
  world.repair();
  world.until(() => planOn(home).size.hasCopies, "the settings are not repaired");
  world.until(() => planOn(home).code.phase === "undone", "the release stays");
  expect(planOn(home).size).toMatchObject({ keep: 1, hasCopies: false });
});
