import { expect, spyOn, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { LEASE_MS } from "../../fleet/exactly_one/lease_renewer.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World, type WorldOptions } from "./testing/world.ts";

const JOIN_MS_MAX = 6 * SECOND;

/** One node runs an exactly-one service. Two more may join, of which one has Cell 0.2.0. */
function alone(options: Partial<WorldOptions> = {}): { world: World; ann: SimulatedNode } {
  const nodes = [CURRENT, CURRENT, CURRENT];
  const world = new World({
    seed: 1,
    nodes,
    later: 2,
    older: [1],
    firstRelease: "uncopied",
    settings: { copies: 1 },
    ...options,
  });
  return { world, ann: world.nodes[0]! };
}

/** Cuts the first node off once the others know the service, and waits until one of them answers. */
function failOver(world: World, ann: SimulatedNode): void {
  world.until(() => world.isSettled, "the new nodes do not get the records");
  world.isolate(ann);
  world.until(() => world.nodes.some((node) => node !== ann && node.worker?.isUp), "no other node takes over");
}

test("the only member's worker outlasts the store and the agent, and starts after a reboot without the store", () => {
  const { world, ann, ann: { worker } } = alone();
  world.store.isDown = true;
  ann.killAgent();
  world.run(2 * LEASE_MS);
  ann.startAgent();
  expect(world.join(JOIN_MS_MAX)).toBe(false);
  world.run(LEASE_MS);
  expect(world.serving?.worker === worker).toBe(true);

  ann.cutPower();
  ann.startAgent();
  world.until(() => world.serving === ann, "the service waits for the store", LEASE_MS);
  expect(ann.worker!.fence).toBe(worker!.fence);
});

test("a join that did not wait for a stalled worker would lead to two instances", () => {
  const { world, ann } = alone({ mistake: "the agent does not wait for the worker's deadline" });
  ann.worker!.process.stall(20 * LEASE_MS);
  world.join(JOIN_MS_MAX);
  expect(() => failOver(world, ann)).toThrow("two owners answer");
});

test("nodes join during faults, and two instances never answer", () => {
  forEachSeed({ file: import.meta.path, test: "nodes join", count: seedCount(2, 50, 1000) }, (seed) => {
    const { world, world: { random }, ann } = alone({ seed });
    const faults = [
      () => ann.worker?.process.stall(random.integer(0, 6 * LEASE_MS)),
      () => ann.stallAgent(random.integer(0, 2 * LEASE_MS)),
      () => ann.startAgent(),
      () => (ann.cutPower(), ann.startAgent()),
      () => world.store.isDown = !world.store.isDown,
    ];
    do {
      random.pick(faults)!();
      world.run(random.integer(0, random.pick([SECOND, 2 * LEASE_MS])));
    } while (random.withProbability(0.5) || !world.join(JOIN_MS_MAX));
    random.pick(faults)!();
    world.repair();
    failOver(world, ann);
    expect(ann.worker?.isUp ?? false).toBe(false);
  });
}, SOAK_LIMIT_MS);

test("the only member lets the lease of its data lapse, and gets one for the same worker when nodes join", () => {
  const { world, ann } = alone({ firstRelease: "good", older: [], settings: { copies: 3 } });
  world.until(() => world.store.key === undefined, "the lease is renewed");
  const { worker } = ann;
  using answer = spyOn(world.store, "answer");
  world.run(2 * LEASE_MS);
  expect(answer).not.toHaveBeenCalled();

  expect([world.join(JOIN_MS_MAX), world.join(JOIN_MS_MAX)]).toEqual([true, true]);
  world.until(() => ann.platter.state?.reservation === undefined, "the data stays reserved");
  world.run(LEASE_MS);
  expect(world.serving?.worker === worker).toBe(true);
  failOver(world, ann);
});
