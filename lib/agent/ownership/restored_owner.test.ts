/** The owner's machine is lost, and `cell restore` brings it back before its followers have taken over. */
import { expect, test } from "bun:test";
import { MINUTE } from "../../base/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import type { PolicyKeys } from "../../package/data_policy/mod.ts";
import { Platter } from "../../data/replication/testing/simulated_disk.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World } from "./testing/world.ts";

/** The owner returns with files that lack its last writes, and are no copy. */
function afterRestore(settings: PolicyKeys): { world: World; owner: SimulatedNode } {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT, CURRENT], settings });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  const owner = world.serving!;
  const rows = new Set(owner.platter.rows);
  world.untilWritten();
  owner.cutPower();
  Object.assign(owner.platter, new Platter(), { rows, synced: new Set(rows) });
  owner.isRestored = true;
  owner.startAgent();
  return { world, owner };
}

test("a follower takes over, and the restored files are set aside", () => {
  const { world, owner } = afterRestore({ copies: 3 });
  const { rows } = owner.platter.image();
  world.untilWritten();
  expect(world.serving!.name).not.toBe(owner.name);
  world.until(() => world.store.stored.record!.isComplete, "the restored node gets no copy");
  expect(owner.platter.setAside).toEqual(rows!);
});

test("the user decides about data that was reserved for the owner, whose backup may be newer than the copies", () => {
  const { world, owner } = afterRestore({ copies: 3, failover: "manual" });
  world.run(1 * MINUTE);
  expect([world.serving?.name, owner.platter.state]).toEqual([undefined, undefined]);
  owner.takeOver();
  world.untilWritten();
  expect(world.serving!.name).toBe(owner.name);
});
