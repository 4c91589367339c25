/** After any one fault, some node answers writes again. */
import { expect, test } from "bun:test";
import { LEASE_MS, MINUTE, MS, SECOND } from "../../base/mod.ts";
import { RETURN_AFTER_MS } from "../../fleet/core/data_return.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World } from "./testing/world.ts";

function withThreeCopies(seed = 1): { world: World; owner: SimulatedNode; followers: SimulatedNode[] } {
  const world = new World({ seed, nodes: [CURRENT, CURRENT, CURRENT], settings: { copies: 3 } });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  world.run(LEASE_MS);
  const owner = world.serving!;
  return { world, owner, followers: world.nodes.filter((node) => node !== owner) };
}

function untilMoved(world: World, from: SimulatedNode, withinMs: number): void {
  world.until(() => (world.serving ?? from) !== from, "no other node takes over", withinMs);
  world.untilWritten();
}

test.each([1, 2, 3])(
  "a follower takes over from an owner that gossips, but cannot reach the store (seed %d)",
  (seed) => {
    const { world, owner } = withThreeCopies(seed);
    world.storeless.add(owner);
    untilMoved(world, owner, 15 * SECOND);
  },
);

test.each([0, 1])(
  "after the owner's death, a follower that cannot reach the store is passed over (follower %d)",
  (index) => {
    const { world, owner, followers } = withThreeCopies();
    world.storeless.add(followers[index]!);
    owner.cutPower();
    untilMoved(world, owner, 15 * SECOND);
  },
);

test("the data's return to a node that cannot reach the store is withdrawn", () => {
  const { world, owner } = withThreeCopies();
  world.storeless.add(owner);
  untilMoved(world, owner, 15 * SECOND);
  world.until(() => world.serving === undefined, "no return begins", RETURN_AFTER_MS + MINUTE);
  untilMoved(world, owner, 15 * SECOND);
  const { worker } = world.serving!;
  world.run(MINUTE);
  expect(world.serving?.worker === worker).toBe(true);
});

test("an outage of the whole store moves no data", () => {
  const { world, owner } = withThreeCopies();
  world.store.isDown = true;
  world.run(MINUTE);
  world.repair();
  world.untilWritten();
  expect(world.serving?.name).toBe(owner.name);
});

test.each([[0, 1], [1, 0], [0, 2], [2, 0], [1, 2], [2, 1]])(
  "a cut from node %d to node %d restarts nothing",
  (from, to) => {
    const { world, owner: { worker } } = withThreeCopies();
    world.writeShare = 1;
    world.cut(world.nodes[from]!, world.nodes[to]!);
    for (let count = 0; count < 60; count++) {
      const { writes } = world.invariants;
      world.until(() => world.invariants.writes > writes, "the writes pause for too long", 3 * SECOND, 50 * MS);
    }
    expect(world.serving?.worker === worker).toBe(true);
  },
);
