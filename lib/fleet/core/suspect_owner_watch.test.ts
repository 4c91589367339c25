import { expect, test } from "bun:test";
import { COPIES_CONDITION, MINUTE, SECOND } from "../../base/mod.ts";
import { WAN } from "../../cluster/gossip/membership/mod.ts";
import { withHello } from "./testing/hello_service_fixture.ts";
import type { SimulatedAgent } from "./testing/simulated_agent.ts";

const LINUX = { machine: { platform: "linux-x64", programs: [] } };
const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8];

function threeCopiesOnWan(seed = 1) {
  const { world, holders, others } = withHello(
    { seed, nodes: [LINUX, LINUX, LINUX], membership: WAN },
    { keep: "exactly-one", where: [COPIES_CONDITION] },
  );
  const owner = holders[0]!;
  for (const node of [owner, ...others]) {
    node.copies.set("hello", { state: node === owner ? "owner" : "ready", epoch: 1 });
    node.core.requestReconcile("hello");
  }
  world.run(MINUTE);
  world.starts.length = 0;
  const untilSeenAs = (node: SimulatedAgent, state: string): number =>
    world.until(() => others[0]!.gossip.core.member(node.id)!.state === state, state);
  return { world, owner, follower: others[1]!, untilSeenAs };
}

test.each(SEEDS)("with the preset wan, a copy takes over as soon as the dead owner's lease ends (seed %d)", (seed) => {
  const { world, owner } = threeCopiesOnWan(seed);
  owner.crash();
  expect(world.until(() => world.replicaNodes("hello").length > 0, "a failover")).toBeWithin(14 * SECOND, 20 * SECOND);
});

test("a suspect owner that still renews its lease keeps the service", () => {
  const { world, owner, untilSeenAs } = threeCopiesOnWan();
  // The simulated store renews the lease of a stalled machine.
  owner.gossip.machine.stall(30 * SECOND);
  untilSeenAs(owner, "suspect");
  expect(() => untilSeenAs(owner, "failed")).toThrow("not: failed");
  expect([world.starts, world.running("hello")]).toEqual([[], [`${owner.name} v1`]]);
});

test("a suspect without a lease gets the preset's full time to answer", () => {
  const { follower, untilSeenAs } = threeCopiesOnWan();
  follower.crash();
  expect(untilSeenAs(follower, "failed")).toBeGreaterThan(30 * SECOND);
});
