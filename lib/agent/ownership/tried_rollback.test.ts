/** A rollback on trial takes `[cell.data]` from its service. The world's invariants check that no answered write is lost. */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { SERVICE } from "./testing/releases.ts";
import { World } from "./testing/world.ts";

function rolledBack(): World {
  const world = new World({
    seed: 1,
    nodes: [CURRENT, CURRENT, CURRENT],
    firstRelease: "uncopied",
    settings: { copies: 3 },
  });
  world.deploy(world.serving!, "good");
  world.until(() => world.isSettled && world.store.stored.record!.isComplete, "the copies are not made");
  world.untilWritten();
  const { member, member: { changes } } = world.nodes.find((node) => node !== world.serving)!;
  const sizing = changes.sizing(SERVICE, { where: [] });
  const code = changes.rollback(SERVICE, changes.earlier(SERVICE, undefined), undefined, undefined, sizing);
  expect(code.phase).toBe("rolling");
  member.commit(SERVICE, changes.publish(SERVICE, sizing, code));
  return world;
}

test("it runs on the files of the owner", () => {
  const world = rolledBack();
  const owner = world.serving!;
  world.until(() => world.isSettled && world.serving?.worker?.release.number === 3, "the rollback does not pass");
  expect([world.serving === owner, owner.platter.state?.role]).toEqual([true, "detached"]);
});

test("it is undone if the owner loses power and its files before it has released them", () => {
  const world = rolledBack();
  const owner = world.serving!;
  owner.platter.synced = new Set();
  owner.cutPower();
  world.run(SECOND);
  world.repair();
  world.until(() => world.serving !== undefined, "the service does not return", MINUTE);
  world.untilWritten();
  expect(world.serving!.worker!.release.number).toBe(2);
});
