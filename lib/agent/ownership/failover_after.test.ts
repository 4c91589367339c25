import { expect, test } from "bun:test";
import { HOUR, LEASE_MS, LEASE_MS_MIN, MINUTE, MS, SECOND } from "../../base/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { seedCount, SOAK_LIMIT_MS, soakSize } from "../../base/testing/mod.ts";
import { LAN, WAN } from "../../cluster/gossip/membership/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { shortLeaseStorm } from "./testing/fault_storm.ts";
import { World, type WorldOptions } from "./testing/world.ts";

const SHORT = { copies: 3, failoverAfterMs: LEASE_MS_MIN };

function withThreeCopies(options: Partial<WorldOptions> = {}): World {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT, CURRENT], settings: { copies: 3 }, ...options });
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
  "by default a copy serves 7 s after the owner's death, with the preset %s",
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

test("an owner that stalls for 4 s every minute restarts its service once, and keeps the data", () => {
  const world = withThreeCopies();
  const owner = world.serving!;
  const workers = new Set([owner.worker]);
  world.writeShare = 0.01;
  for (let elapsedMs = 0; elapsedMs < soakSize(5 * MINUTE, HOUR); elapsedMs += MINUTE) {
    owner.stallAgent(4 * SECOND);
    world.run(MINUTE + world.random.integer(0, SECOND));
    workers.add(world.serving === owner ? owner.worker : undefined);
  }
  expect([workers.size, workers.has(undefined)]).toEqual([2, false]);
}, SOAK_LIMIT_MS);

test("the lease changes its length under a running worker, which keeps its fence", () => {
  const world = withThreeCopies({ settings: { copies: 3, failoverAfterMs: LEASE_MS } });
  const owner = world.serving!;
  const { lease, fence } = owner.permit!;
  world.deploy(owner, "good", SHORT);
  world.until(() => owner.worker?.release.number === 2 && world.isSettled, "the release does not start");
  const { worker } = owner;
  world.until(() => world.store.key!.lease !== lease, "the lease stays", LEASE_MS);
  expect([owner.worker === worker, world.store.key!.fence, owner.permit!.leaseMs]).toEqual([true, fence, LEASE_MS_MIN]);
  world.deploy(owner, "uncopied");
  world.until(() => owner.permit?.leaseMs === undefined && world.serving === owner, "the short lease stays");
});

test("two members keep the longest lease, because they cannot fail over", () => {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT], settings: { copies: 2 } });
  world.run(LEASE_MS);
  expect(world.serving!.permit).toEqual(expect.not.objectContaining({ leaseMs: expect.anything() }));
});
