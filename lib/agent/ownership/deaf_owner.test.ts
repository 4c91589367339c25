/** The owner's own messages still leave, so it can change the store without learning of it. */
import { expect, test } from "bun:test";
import { LEASE_MS, MS, SECOND } from "../../base/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import type { PolicyKeys } from "../../package/data_policy/mod.ts";
import { World } from "./testing/world.ts";

function withCopies(seed: number, settings: PolicyKeys): World {
  const world = new World({ seed, nodes: [CURRENT, CURRENT, CURRENT], settings });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  world.run(world.random.integer(0, LEASE_MS));
  return world;
}

test.each<PolicyKeys>([{ copies: 3 }, { copies: 3, stayUp: true }, { copies: 2, minCopies: 1 }])(
  "a follower takes over from an owner that receives nothing, with %j",
  (settings) => {
    for (const seed of [1, 2, 3]) {
      const world = withCopies(seed, settings);
      const owner = world.serving!;
      world.deafen(owner);
      world.until(() => (world.serving ?? owner) !== owner, "no follower takes over", 2 * LEASE_MS);
      world.untilWritten();
      expect(owner.worker).toBeUndefined();
    }
  },
);

test("an owner that turns deaf while it drops its last follower withdraws that record", () => {
  const world = withCopies(1, { copies: 2, stayUp: true });
  const owner = world.serving!;
  const follower = world.nodes.find(({ platter }) => platter.state?.role === "follower")!;
  world.cut(follower, owner);
  world.until(() => owner.platter.state!.isIrreplaceable === true, "the follower stays", 10 * SECOND, 1 * MS);
  world.deafen(owner);
  world.until(() => world.store.stored.record!.inSync.length === 1, "the record does not arrive", SECOND, 1 * MS);
  world.until(() => world.serving === follower, "the follower does not take over", 2 * LEASE_MS);
  world.untilWritten();
  expect(owner.worker).toBeUndefined();
});
