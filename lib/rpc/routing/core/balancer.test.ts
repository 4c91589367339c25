import { expect, test } from "bun:test";
import { OUTLIER_PERIOD_MS, PICKS_PER_PING } from "./balancer.ts";
import { CircuitBreaker, FAILURES_TO_OPEN, OPEN_FIRST_MS, OPEN_JITTER, OPEN_MS_MAX } from "./circuit_breaker.ts";
import { DEGRADED_AFTER_MS, DOWN_AFTER_MS, REPORT_MS_MAX, REPORT_USES_MAX } from "./tracked_instance.ts";
import { SimulatedCaller } from "./testing/simulated_caller.ts";

const states = ({ instances }: SimulatedCaller) => instances.map(({ breaker }) => breaker.reason ?? breaker.state);

test("a breaker opens at five failures in a row, and stays open twice as long after each failed trial", () => {
  const breaker = new CircuitBreaker();
  for (let failures = 1; failures < FAILURES_TO_OPEN; failures++) breaker.onFailure(0, 0);
  breaker.onSuccess();
  expect(Array.from({ length: 5 }, () => breaker.onFailure(0, 0))).toEqual([false, false, false, false, true]);
  const openMs: number[] = [];
  for (let nowMs = 0; openMs.length < 6; breaker.onFailure(nowMs, 0)) {
    openMs.push(breaker.openUntilMs - nowMs);
    breaker.tick(breaker.openUntilMs - 1);
    expect(breaker.state).toBe("open");
    breaker.tick(nowMs = breaker.openUntilMs);
    expect(breaker.state).toBe("half-open");
  }
  expect(openMs).toEqual([30_000, 60_000, 120_000, 240_000, OPEN_MS_MAX, OPEN_MS_MAX]);
});

test("an opening is shortened at random, and begins anew after a long good time", () => {
  const breaker = new CircuitBreaker();
  breaker.open("high latency", 0, 0.5);
  expect(breaker.openUntilMs).toBe(OPEN_FIRST_MS * (1 - OPEN_JITTER / 2));
  breaker.tick(OPEN_FIRST_MS);
  expect(breaker.onSuccess()).toBe(true);
  breaker.open("high latency", 2 * OPEN_MS_MAX, 0);
  expect(breaker.openUntilMs).toBe(2 * OPEN_MS_MAX + OPEN_FIRST_MS);
});

test("a half-open breaker lets a single call through, however long that takes", () => {
  const caller = new SimulatedCaller("round-robin", 3);
  caller.instances[0]!.outcome = () => "failed";
  caller.call(100);
  Object.assign(caller.instances[0]!, { outcome: () => "served", takesMs: () => 20_000 });
  expect(caller.call(4_000, 10)[0]).toBe(1);
  expect(caller.instances[0]!.breaker.state).toBe("half-open");
  caller.call(1_500, 10);
  expect(caller.instances[0]!.breaker.state).toBe("closed");
});

test("an instance that fails every fourth call is ejected among five, and not among four", () => {
  for (const count of [5, 4]) {
    const caller = new SimulatedCaller("round-robin", count);
    let calls = 0;
    caller.instances[0]!.outcome = () => ++calls % 4 === 0 ? "failed" : "served";
    caller.call(OUTLIER_PERIOD_MS, 2);
    expect(states(caller)[0]).toBe(count === 5 ? "low success rate" : "closed");
  }
});

test("no instance is ejected by fewer than 100 calls, for a single failure, or when all fail alike", () => {
  const run = (calls: number, everyMs: number, fails: (index: number, call: number) => boolean) => {
    const caller = new SimulatedCaller("round-robin", 6);
    caller.instances.forEach((one, index) => one.outcome = () => fails(index, one.picks) ? "failed" : "served");
    caller.call(calls, everyMs);
    return new Set(states(caller));
  };
  expect(run(6 * 99, 50, (index, call) => index === 0 && call % 4 === 0)).toEqual(new Set(["closed"]));
  expect(run(6_000, 2, (index, call) => index === 0 && call === 9)).toEqual(new Set(["closed"]));
  expect(run(6_000, 2, (_, call) => call % 4 === 0)).toEqual(new Set(["closed"]));
});

test("an instance that is much slower than its peers is ejected, and one that is only farther away is not", () => {
  const caller = new SimulatedCaller("round-robin", 6);
  caller.instances[0]!.takesMs = () => 50;
  caller.add(1, 3)[0]!.takesMs = () => 80;
  caller.call(OUTLIER_PERIOD_MS, 2.5);
  expect(states(caller)).toEqual(["high latency", ...new Array(6).fill("closed")]);
});

test.each([0.02, 0.3])("equal instances are not ejected when %d of all calls are slow", (share) => {
  const caller = new SimulatedCaller("round-robin", 8);
  for (const instance of caller.instances) instance.takesMs = () => caller.random() < share ? 500 : 2;
  caller.call(60_000, 5);
  expect(caller.instances.map(({ breaker }) => breaker.openings)).toEqual(new Array(8).fill(0));
});

test("after a failure that all instances shared, all get calls again within seconds", () => {
  const caller = new SimulatedCaller("round-robin", 6);
  for (const instance of caller.instances) instance.outcome = () => caller.nowMs < 54 ? "failed" : "served";
  caller.call(1_000);
  expect(caller.call(600)).toEqual(new Array(6).fill(100));
});

test("a stream that stays open keeps no breaker half-open", () => {
  const caller = new SimulatedCaller("round-robin", 3);
  caller.balancer.begin(caller.instances[0]!, 0);
  caller.instances[0]!.outcome = () => caller.nowMs < 200 ? "failed" : "served";
  caller.call(3_100, 10);
  expect([caller.instances[0]!.breaker.openings, states(caller)[0]]).toEqual([1, "closed"]);
});

test("outliers are ejected only while fewer than a third of the instances are", () => {
  const caller = new SimulatedCaller("round-robin", 9);
  caller.instances.slice(0, 3).forEach((instance) => instance.outcome = () => "failed");
  caller.instances[3]!.takesMs = () => 50;
  caller.call(OUTLIER_PERIOD_MS, 2.5);
  expect(states(caller).filter((state) => state !== "closed")).toEqual(new Array(3).fill("failures in a row"));
});

test("with half of the instances healthy only those get calls; with fewer all do", () => {
  for (const [failing, used] of [[2, 2], [3, 4]]) {
    const caller = new SimulatedCaller("round-robin", 4);
    caller.instances.slice(0, failing).forEach((instance) => instance.outcome = () => "failed");
    caller.call(100);
    expect(caller.call(100).filter((calls) => calls > 0)).toHaveLength(used!);
  }
});

test("without a healthy instance degraded ones get the calls, then ejected ones, then those that are down", () => {
  const { balancer, instances } = new SimulatedCaller("round-robin", 4);
  const [down, ejected, ...degraded] = instances;
  down!.list("down", 0);
  ejected!.breaker.open("failures in a row", 0, 0);
  for (const instance of degraded) instance.list("degraded", 0);
  const candidatesOf = (count: number) => (balancer.update(instances.slice(0, count), [], 0), balancer.candidates);
  expect([4, 2, 1].map(candidatesOf)).toEqual([degraded, [ejected!], [down!]]);
});

test("health enters the score where unwell instances have to get calls", () => {
  const caller = new SimulatedCaller("weighted", 3);
  for (const instance of caller.instances.slice(1)) instance.list("degraded", 0);
  caller.call(100);
  expect(caller.call(400)).toEqual([200, 100, 100]);
});

test("an instance that answers no ping is degraded, then down, and up again with its answer", () => {
  const caller = new SimulatedCaller("round-robin", 3);
  const [stalled] = caller.instances;
  stalled!.takesMs = () => Infinity;
  const healthAfter = (ms: number) => (caller.call(ms / 10, 10), stalled!.health);
  expect([500, DEGRADED_AFTER_MS, DOWN_AFTER_MS].map(healthAfter)).toEqual(["up", "degraded", "down"]);
  expect(stalled!.pings).toBe(1);
  stalled!.takesMs = () => 1;
  expect(healthAfter(200)).toBe("up");
});

test("instances that carry traffic are not pinged, idle ones rarely, and a single one never", () => {
  const pings = (caller: SimulatedCaller) => (caller.call(5_000), caller.instances.map(({ pings }) => pings));
  expect(pings(new SimulatedCaller("adaptive", 3))).toEqual([0, 0, 0]);
  expect(pings(new SimulatedCaller("least-loaded", 1))).toEqual([0]);
  const withIdle = new SimulatedCaller("adaptive", 2);
  withIdle.add(1, 3);
  expect(pings(withIdle)).toEqual([0, 0, 9]);
  const seldom = new SimulatedCaller("adaptive", 16);
  seldom.call(80, 5_000);
  expect(seldom.instances.reduce((sum, { pings }) => sum + pings, 0)).toBeLessThanOrEqual(80 / PICKS_PER_PING);
});

test("a long call does not keep other calls from an instance that answers pings", () => {
  const caller = new SimulatedCaller("adaptive", 3);
  let calls = 0;
  caller.instances[0]!.takesMs = () => calls++ === 20 ? 60_000 : 1;
  caller.call(500);
  expect(caller.call(3_000)[0]).toBeGreaterThan(3);
});

test("a report counts for a second, or for a few calls; then the average of the earlier ones does", () => {
  const { balancer, instances: [aging, used] } = new SimulatedCaller("adaptive", 2);
  for (const instance of [aging!, used!]) instance.report(80, 1, 0);
  expect([REPORT_MS_MAX - 1, REPORT_MS_MAX].map((nowMs) => (aging!.tick(nowMs), aging!.load))).toEqual([80, 10]);
  for (let uses = 0; uses <= REPORT_USES_MAX; uses++) balancer.begin(used!, 0);
  expect(used!.load - used!.inFlight).toBe(10);
});

test("an instance that asks for a rest gets no calls until it is over", () => {
  const caller = new SimulatedCaller("round-robin", 2);
  caller.balancer.pushBack(caller.instances[0]!, 500, 0);
  expect(caller.call(250)).toEqual([0, 250]);
  expect(caller.call(100)).toEqual([50, 50]);
});

test("an instance on a slow path has its round trips to answer a ping", () => {
  const [far] = new SimulatedCaller("round-robin", 2).instances;
  far!.pathRttMs = 6000;
  far!.pingedAtMs = 0;
  const healthAt = (nowMs: number) => (far!.tick(nowMs), far!.health);
  expect([6000, 13_000, 17_000].map(healthAt)).toEqual(["up", "degraded", "down"]);
});
