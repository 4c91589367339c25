import { expect, test } from "bun:test";
import { MIB, SECOND } from "../../../base/mod.ts";
import { DECISIONS_MAX } from "./autoscaler.ts";
import { QUIET, SingleNodeHarness } from "./testing/single_node_harness.ts";

/** 100 calls a second, each of 300 ms. */
const SLOW = { rps: 100, latencies: [[300_000, 200]] } as const;

test("the number is the total demand divided by the target, and the greatest of several targets", () => {
  const node = new SingleNodeHarness(2, { targets: { rps: 100, cpu: 0.5 } });
  node.run(60, { rps: 250, cpu: 1.8 });
  expect(node.count).toBe(4);
  expect(node.autoscaler.explain().gauges.map(({ text }) => text)).toEqual(["cpu 45% of 50%", "rps 62.5 of 100"]);
});

test.each([[1090, 10], [910, 10], [1120, 12], [880, 8]])(
  "ten instances under %d calls a second become %d",
  (rps, count) => {
    const node = new SingleNodeHarness(10);
    node.run(300, { rps });
    expect(node.count).toBe(count);
  },
);

test("four instances at 80 % of their target become three", () => {
  expect(new SingleNodeHarness(4).run(300, { rps: 320 })).toEqual([[60, 3]]);
});

test("the number grows by four or doubles per 15 s, up to the maximum", () => {
  const node = new SingleNodeHarness(1, { max: 30 });
  expect(node.run(120, { rps: 100_000 })).toEqual([[2, 5], [18, 10], [34, 20], [50, 30]]);
  expect(node.notes).toContain("but the maximum is 30");
});

test("at most half end per minute, and the last instance stays although the minimum is 0", () => {
  expect(new SingleNodeHarness(16, { min: 0 }).run(600, {})).toEqual([[60, 8], [120, 4], [180, 2], [240, 1]]);
});

test("the number falls to the highest one that was wanted during the cooldown", () => {
  const node = new SingleNodeHarness(10, { cooldownMs: 300 * SECOND });
  node.run(100, { rps: 660 });
  expect(node.count).toBe(6);
  expect(node.run(280, {})).toEqual([]);
  expect(node.notes).toContain("the cooldown of 300 s is not over");
  node.run(300, {});
  expect(node.count).toBe(1);
});

test("nothing shrinks for 60 s after an alarm, whatever the cooldown", () => {
  const node = new SingleNodeHarness(2, { cooldownMs: 0, max: 4 });
  node.run(100, { rps: 200 });
  node.run(6, { rps: 900 });
  expect(node.autoscaler.explain().decisions.at(-1)?.reason).toContain("(alarm)");
  expect(node.run(58, {})).toEqual([]);
  expect(node.run(10, {})).toEqual([[2, 2]]);
});

test("a load at the edge of the tolerance does not flap", () => {
  const node = new SingleNodeHarness(4);
  const changes = Array.from({ length: 8 }, () => [...node.run(150, { rps: 325 }), ...node.run(10, { rps: 340 })]);
  expect(changes.flat().map(([, count]) => count)).toEqual([3, 4]);
  node.run(200, { rps: 280 });
  expect(node.count).toBe(3);
});

test("latency adds a quarter per step while the instances are busy", () => {
  const node = new SingleNodeHarness(8, { targets: { cpu: 0.8 }, p99Ms: 100 });
  // From 13 instances on each uses less than half of its target.
  expect(node.run(58, { ...SLOW, cpu: 4.9 }).map(([, count]) => count)).toEqual([10, 12, 15]);
});

test("a slow database starts no instance", () => {
  const node = new SingleNodeHarness(1, { targets: {}, p99Ms: 100 });
  expect(node.run(300, { ...SLOW, cpu: 0.05, inFlight: 30 })).toEqual([]);
  expect(node.notes).toContain("p99 300 ms of 100 ms, but the instances are not busy");
});

test("instances that latency has asked for stay while the load does", () => {
  const node = new SingleNodeHarness(2, { targets: { cpu: 0.8 }, p99Ms: 100 });
  expect(node.run(900, (count) => ({ ...count < 3 && SLOW, rps: 100, cpu: 1.4 })).map(([, count]) => count)).toEqual([
    3,
  ]);
});

test("memory grows the number, and does not hold it once the calls have ended", () => {
  const node = new SingleNodeHarness(1, { targets: { memory: 100 * MIB } });
  const memory = (count: number) => (250 + 20 * count) * MIB;
  node.run(300, (count) => ({ rps: 5, memory: memory(count) }));
  expect(node.count).toBe(3);
  node.run(400, (count) => ({ memory: memory(count) }));
  expect(node.count).toBe(1);
});

test("memory that each instance needs for itself gets one step, which is taken back", () => {
  const node = new SingleNodeHarness(1, { targets: { memory: 100 * MIB } });
  expect(node.run(900, (count) => ({ rps: 1, memory: 115 * MIB * count })).map(([, count]) => count)).toEqual([2, 1]);
  expect(node.notes).toContain("more instances have not lowered that");
});

test("memory below its target holds no instance", () => {
  const node = new SingleNodeHarness(8, { targets: { memory: 100 * MIB } });
  node.run(300, (count) => ({ rps: 1, memory: 95 * MIB * count }));
  expect(node.count).toBe(1);
});

test("one huge value of a custom metric causes one step, which is taken back", () => {
  const node = new SingleNodeHarness(1, { targets: { custom: 100 }, max: 50 });
  node.run(2, { custom: Number.MAX_VALUE });
  expect(node.autoscaler.explain().gauges[0]!.instances).toBeLessThan(Infinity);
  expect(node.run(300, {}).filter(([, count]) => count > 5)).toEqual([]);
  expect(node.count).toBe(1);
});

test("instances that latency has asked for end with the calls, also at a demand of 0", () => {
  const node = new SingleNodeHarness(1, { targets: { custom: 10 }, p99Ms: 100, max: 3 });
  node.run(60, { ...SLOW, cpu: 3 });
  expect(node.count).toBe(3);
  node.run(300, {});
  expect(node.count).toBe(1);
});

test("a fixed number is one decision, whatever calls start", () => {
  const node = new SingleNodeHarness(2);
  node.run(2, {});
  node.facts = { extra: 1, policy: { ...node.policy, isFixed: true, min: 0, max: 0 } };
  node.run(20, {});
  expect(node.autoscaler.explain().decisions).toMatchObject([{ from: 2, to: 0, reason: "fixed by cell scale" }]);
});

test("an unknown custom metric keeps the number, and other targets still grow it", () => {
  const node = new SingleNodeHarness(4, { targets: { custom: 10, rps: 100 }, method: "backlog" });
  expect(node.run(400, { custom: undefined })).toEqual([]);
  expect(node.notes).toBe("a metric is unknown, so the number does not shrink");
  expect(node.autoscaler.explain().gauges.at(-1)?.text).toBe("backlog unknown");
  node.run(20, { custom: undefined, rps: 600 });
  expect(node.count).toBe(6);
});

test("the CPU of an instance's first seconds is no demand", () => {
  const node = new SingleNodeHarness(1, { targets: { cpu: 0.5 } });
  node.facts = { instances: [{ key: "new", group: "1", upMs: 4 * SECOND }] };
  expect(node.run(20, { cpu: 1 })).toEqual([]);
});

test("two releases side by side count once, and nothing shrinks meanwhile", () => {
  const node = new SingleNodeHarness(2, { targets: { memory: 100 * MIB } });
  const instances = ["1", "1", "2", "2"].map((group, index) => ({ key: String(index), group, upMs: Infinity }));
  node.facts = { instances, isChanging: true };
  expect(node.run(200, { rps: 1, memory: 190 * MIB })).toEqual([]);
  expect(node.run(400, {})).toEqual([]);
});

test("a service that crash-loops is not scaled up", () => {
  const node = new SingleNodeHarness(1);
  node.facts = { isCrashLooping: true };
  expect(node.run(100, { rps: 900 })).toEqual([]);
  expect(node.notes).toContain("but the service is crash-looping");
});

test("a node without headroom says so", () => {
  const node = new SingleNodeHarness(1);
  node.facts = { room: 0 };
  expect(node.run(20, { rps: 300 })).toEqual([]);
  expect(node.notes).toBe("no node has room for 2 more");
});

test("a sleeping service stays asleep, and waiting callers start several instances", () => {
  const node = new SingleNodeHarness(0, { min: 0, max: 3, targets: { inFlight: 10 } });
  expect(node.run(100, {})).toEqual([]);
  const wake = (waiting: number) =>
    node.autoscaler.wake(waiting, node.policy, { base: 0, extra: 1, room: 9 }, node.now);
  expect([1, 10, 11, 500].map(wake)).toEqual([1, 1, 2, 3]);
});

test("instances that have ended as idle are not started again for the calls of before", () => {
  const node = new SingleNodeHarness(5);
  node.run(100, { rps: 500 });
  node.count = 1;
  expect(node.run(100, {})).toEqual([]);
});

test("only the last decisions are kept", () => {
  const node = new SingleNodeHarness(1);
  for (let round = 0; round < 4; round++) for (const rps of [900, 0]) node.run(400, { rps });
  expect(node.autoscaler.explain().decisions).toHaveLength(DECISIONS_MAX);
});

test.each([[true, 6], [false, 2]])(
  "a node that leaves alive (%p) leaves %d instances to the other",
  (isLive, count) => {
    const node = new SingleNodeHarness(2);
    const here = { node: "here", base: 0, capacity: 1, demand: undefined };
    node.facts = { members: [here, { ...here, node: "there", demand: { ...QUIET, extra: 4 } }] };
    node.run(10, { rps: 200 });
    node.facts = { isLive: () => isLive };
    node.run(2, { rps: 200 });
    expect(node.count).toBe(count);
  },
);
