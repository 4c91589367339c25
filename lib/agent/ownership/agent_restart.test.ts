import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { SERVICE } from "./testing/releases.ts";
import { World } from "./testing/world.ts";

test("an owner that is moved while its agent restarts still confirms its worker's last writes", () => {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT, CURRENT], settings: { copies: 3 } });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  const owner = world.serving!;
  const target = world.nodes.find((node) => node !== owner)!;
  const { id } = owner.platter.state!;
  owner.killAgent();
  target.member.move(SERVICE, owner.member, target.member);
  world.store.isDown = true;
  owner.startAgent();
  world.run(3 * SECOND);
  world.repair();
  world.until(() => world.serving === target && owner.platter.state?.role === "follower", "the move hangs");
  // The copy of an interrupted owner would get a new id.
  expect(owner.platter.state!.id).toBe(id);
});
