import { expect, test } from "bun:test";
import { LEASE_MS, LEASE_MS_MIN, MINUTE, MS, SECOND } from "../../base/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { LAN, WAN } from "../../cluster/gossip/membership/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { shortLeaseStorm } from "./testing/fault_storm.ts";
import { SERVICE } from "./testing/releases.ts";
import { World, type WorldOptions } from "./testing/world.ts";

const SHORT = { copies: 3, failoverAfterMs: LEASE_MS_MIN };

function withThreeCopies(options: Partial<WorldOptions> = {}): World {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT, CURRENT], settings: SHORT, ...options });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  world.run(LEASE_MS);
  return world;
}

test("with failover_after, a storm loses no answered write, two owners never answer, and the service returns", () => {
  forEachSeed(
    { file: import.meta.path, test: "a storm loses", count: seedCount(1, 100, 1000), regressions: [20] },
    shortLeaseStorm,
  );
}, SOAK_LIMIT_MS);

test.each([["lan", LAN], ["wan", WAN]])(
  "a copy serves 7 s after the owner's death, with the preset %s",
  (_, membership) => {
    for (const seed of [1, 2, 3]) {
      const world = withThreeCopies({ seed, membership });
      const owner = world.serving!;
      expect(owner.worker!.fence).toBe(world.store.key!.fence);
      owner.cutPower();
      world.until(() => world.serving !== undefined, "the failover is slow", 7 * SECOND, 50 * MS);
      world.untilWritten();
    }
  },
);

test("the copies of an idle service never suspect its owner", () => {
  const world = withThreeCopies();
  const { id, gossip } = world.serving!.member;
  const incarnation = (): number | undefined =>
    world.nodes.find(({ worker }) => !worker)!.member.gossip.core.member(id)!.incarnation;
  const before = incarnation();
  world.writeShare = 0;
  world.run(2 * MINUTE);
  expect([incarnation(), world.serving?.member.gossip === gossip]).toEqual([before, true]);
});

test.each([[5, 2.4], [10, 4.1], [15, 5.9]])(
  "a lease of %d s outlasts a stall of %d s at any moment",
  (leaseSecs, stallSecs) => {
    const world = withThreeCopies({ settings: { copies: 3, failoverAfterMs: leaseSecs * SECOND } });
    const owner = world.serving!;
    const { worker } = owner;
    for (let count = 0; count < 12; count++) {
      owner.stallAgent(stallSecs * SECOND);
      world.run(stallSecs * SECOND + world.random.integer(1 * SECOND, 3 * SECOND));
    }
    expect([owner.worker === worker, worker!.isDraining]).toEqual([true, false]);
  },
);

test("a changed value takes a new lease on the same node, once the release has passed and no command holds the data", () => {
  const world = withThreeCopies({ settings: { copies: 3 } });
  const owner = world.serving!;
  const { lease } = owner.permit!;
  world.deploy(owner, "broken", SHORT);
  world.run(MINUTE);
  expect([owner.permit!.lease, owner.permit!.leaseMs]).toEqual([lease, undefined]);
  const hold = owner.agent!.ownership.hold(SERVICE);
  world.deploy(owner, "good", SHORT);
  world.run(MINUTE);
  expect(owner.permit!.lease).toBe(lease);
  hold.end();
  world.until(() => owner.permit?.leaseMs === LEASE_MS_MIN && world.serving === owner, "the lease stays", LEASE_MS);
  expect(owner.permit!.lease).toBeGreaterThan(lease);
  world.deploy(owner, "uncopied");
  world.until(() => owner.permit?.leaseMs === undefined && world.serving === owner, "the short lease stays");
});
