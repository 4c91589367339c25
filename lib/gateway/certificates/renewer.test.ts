import { expect, test } from "bun:test";
import { DAY, HOUR, MINUTE, SECOND } from "../../base/mod.ts";
import { chooseSeeds, Random } from "../../base/sim/mod.ts";
import { seedCount } from "../../base/testing/mod.ts";
import { AcmeError } from "../acme/mod.ts";
import { HOST, type SimulatedNode, SimulatedWorld, STEPS } from "./testing/simulated_world.ts";

const CLOSED_PORT = new AcmeError({ type: "urn:ietf:params:acme:error:connection", detail: "timeout" }, "invalid");

function worldOf(...ids: string[]): { world: SimulatedWorld; ann: SimulatedNode; bob: SimulatedNode } {
  const world = new SimulatedWorld(...ids);
  return { world, ann: world.nodes[0]!, bob: world.nodes[1]! };
}

function orderDays({ orders }: SimulatedWorld): number[] {
  return orders.map(({ atMs }) => Math.round((atMs - orders[0]!.atMs) / DAY));
}

test("one of two nodes orders when a third of the life is left, and both serve the result", async () => {
  const { world, ann, bob } = worldOf("ann", "bob");
  await world.run(130 * DAY, 3 * HOUR);
  expect(orderDays(world)).toEqual([0, 60, 120]);
  expect(ann.served.certificates[0]!.chain).toBe(world.orders[2]!.chain!);
  expect(bob.served).toEqual(ann.served);
});

test("the authority's window moves the renewal, and one that is always past causes four orders a day", async () => {
  const { world } = worldOf("ann");
  world.info = { startMs: world.nowMs + 10 * DAY, endMs: world.nowMs + 10 * DAY + HOUR, retryAfterMs: undefined };
  await world.run(11 * DAY, HOUR);
  expect(orderDays(world)).toEqual([0, 10, 10, 11, 11]);
});

test("a window after the certificate's end does not let it expire", async () => {
  const { world } = worldOf("ann");
  world.info = { startMs: world.nowMs + 100 * DAY, endMs: world.nowMs + 101 * DAY, retryAfterMs: undefined };
  await world.run(80 * DAY, 6 * HOUR);
  expect(orderDays(world)).toEqual([0, 75]);
});

test.each([...STEPS])("another node finishes the order of one that is lost after the step %s", async (fatal) => {
  const { world, ann, bob } = worldOf("ann", "bob");
  world.onStep = (step, node) => void (step === fatal && node === ann && node.crash());
  await world.run(20 * SECOND);
  expect([ann.agent, bob.domain().certificate]).toEqual([undefined, "acme"]);
  expect(world.orders).toHaveLength(fatal === "create" ? 2 : 1);
});

test("only one node orders when the authority is back", async () => {
  const { world } = worldOf("ann", "bob", "cid");
  world.isAuthorityAway = true;
  await world.run(MINUTE);
  world.isAuthorityAway = false;
  await world.run(2 * HOUR, HOUR);
  expect(world.orders).toHaveLength(1);
});

test("two orders at once do not spoil each other's challenge", async () => {
  const { world, ann, bob } = worldOf("ann", "bob");
  world.isAuthorityAway = true;
  await world.run(MINUTE);
  world.isAuthorityAway = false;
  world.isPartitioned = true;
  world.onStep = () => world.isPartitioned = world.orders.length < 2;
  await world.run(2 * HOUR, HOUR);
  expect(world.orders.map(({ chain }) => chain !== undefined)).toEqual([true, true]);
  expect(ann.served).toEqual(bob.served);
});

test("the second node steps in if the first cannot reach the authority", async () => {
  const { world, ann } = worldOf("ann", "bob");
  ann.reachesAuthority = false;
  await world.run(20 * SECOND);
  expect(ann.domain()).toMatchObject({ certificate: "acme", error: null });
});

test.each([-400, -50, 70, 400])(
  "a clock that is %d days off changes no renewal, also across restarts",
  async (days) => {
    const { world, ann } = worldOf("ann");
    ann.skewMs = days * DAY;
    for (let week = 0; week < 10; week++, ann.boot()) await world.run(7 * DAY, 6 * HOUR);
    expect(orderDays(world)).toEqual([0, 60]);
  },
);

test("a node whose clock is too far behind to reach the authority says so", async () => {
  const { world, ann } = worldOf("ann");
  await world.run(SECOND);
  ann.skewMs = -world.nowMs;
  ann.reachesAuthority = false;
  ann.boot();
  await world.run(SECOND);
  expect(ann.domain().error).toStartWith("the clock of this node says 1970");
});

test("restarts and an impatient user cause no more than five failed validations an hour", async () => {
  const { world, ann } = worldOf("ann", "bob");
  world.refusals.validate = CLOSED_PORT;
  for (let minute = 0; minute < 150; minute++) {
    await world.run(MINUTE, 20 * SECOND);
    await ann.agent!.renew(HOST).catch((error: Error) => expect(error.message).toContain("a limit of the authority"));
    for (const node of world.nodes) node.boot();
  }
  const times = world.orders.map(({ atMs }) => atMs);
  expect(times).toHaveLength(15);
  expect(times.filter((atMs, index) => atMs - times[index - 5]! <= HOUR)).toEqual([]);
});

test("a name that never validates is tried once a day in the end", async () => {
  const { world, ann } = worldOf("ann");
  world.refusals.validate = CLOSED_PORT;
  await world.run(30 * DAY, HOUR);
  expect(world.orders.filter(({ atMs }) => atMs > world.nowMs - 10 * DAY)).toHaveLength(10);
  expect(ann.agent!.findings().map(({ text }) => text)).toEqual([
    expect.stringContaining(`${HOST} has no certificate: port 80 is closed`),
  ]);
});

test("Retry-After holds for all nodes, across restarts, and against a user", async () => {
  const { world, ann, bob } = worldOf("ann", "bob");
  world.refusals.create = new AcmeError({ type: "rateLimited" }, 429, 5 * HOUR);
  await world.run(SECOND);
  world.refusals = {};
  ann.crash();
  bob.boot();
  await world.run(4 * HOUR, 10 * MINUTE);
  await expect(bob.agent!.renew(HOST)).rejects.toThrow("allows no order before 2027-01-01 05:01 UTC");
  expect([world.orders.length, bob.domain().error]).toEqual([
    1,
    expect.stringContaining("a limit of the authority is reached"),
  ]);
  await world.run(70 * MINUTE, 10 * MINUTE);
  expect(bob.domain()).toMatchObject({ certificate: "acme", error: null });
});

test("a failed renewal is a problem at once, and no longer when the authority is back", async () => {
  const { world, ann } = worldOf("ann");
  await world.run(59 * DAY, DAY);
  world.isAuthorityAway = true;
  await world.run(DAY, HOUR);
  expect(ann.agent!.findings()).toEqual([]);
  await world.run(2 * DAY, HOUR);
  expect(ann.agent!.findings().map(({ text }) => text)).toEqual([
    expect.stringMatching(/valid until 2027-04-02 .* cannot be reached/),
  ]);
  world.isAuthorityAway = false;
  await world.run(11 * MINUTE, MINUTE);
  expect([world.orders.length, ann.agent!.findings()]).toEqual([2, []]);
});

test("the account changes after a node was removed, and after the authority has closed it", async () => {
  const { world } = worldOf("ann");
  await world.run(70 * DAY, DAY);
  world.removedNodes = ["bob"];
  await world.run(120 * DAY, DAY);
  world.refusals["sign in"] = new AcmeError({ type: "unauthorized" }, 403);
  await world.run(55 * DAY, DAY);
  world.refusals = {};
  await world.run(DAY, DAY);
  const keys = world.orders.map(({ accountKey }) => accountKey);
  expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 0, 2, 2, 4]);
});

test.each(chooseSeeds(seedCount(2, 20, 200)))(
  "under crashes, outages and wrong clocks no certificate expires, and none takes over two orders (CELL_SEED=%d)",
  async (seed) => {
    const random = new Random(seed);
    const { world } = worldOf("ann", "bob", "cid");
    world.lifeMs = 15 * MINUTE;
    await world.run(SECOND);
    for (let renewal = 1; renewal <= 6; renewal++) {
      const before = world.orders.length;
      const fatal = random.pick(STEPS);
      const endMs = world.nodes[0]!.domain().expiresAt!.getTime();
      world.onStep = (step, node) => void (step === fatal && world.nodes.every(({ agent }) => agent) && node.crash());
      await world.run(endMs - world.nowMs - 310 * SECOND, 10 * SECOND);
      world.isAuthorityAway = true;
      await world.run(random.integer(0, 90) * SECOND);
      world.isAuthorityAway = false;
      await world.run(endMs - world.nowMs - MINUTE);
      for (const node of world.nodes.filter(({ agent }) => !agent || random.withProbability(0.3))) {
        node.skewMs = random.integer(-100, 100) * DAY;
        node.boot();
      }
      await world.run(5 * SECOND);
      expect(world.nodes.map((node) => node.domain().expiresAt!.getTime() > endMs)).toEqual([true, true, true]);
      expect(world.orders.length - before).toBeWithin(1, 3);
    }
  },
);

test("a deploy repeats an order that failed before it, but none that failed during it", async () => {
  const { world, ann } = worldOf("ann");
  world.refusals.create = new AcmeError({ type: "caa" }, 403);
  await world.run(10 * SECOND);
  await ann.agent!.renew(HOST, MINUTE);
  expect(ann.agent!.status().ordering).toEqual([]);
  await ann.agent!.renew(HOST, SECOND);
  expect(ann.agent!.status().ordering).toEqual([HOST]);
});
