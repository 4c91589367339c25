import { describe, expect, test } from "bun:test";
import { FAILURES_TO_OPEN, OPEN_FIRST_MS } from "../circuit_breaker.ts";
import { DEGRADED_AFTER_MS } from "../tracked_instance.ts";
import { SimulatedCaller } from "../testing/simulated_caller.ts";
import { STRATEGIES, type StrategyName } from "./strategy_table.ts";

describe.each(Object.keys(STRATEGIES) as StrategyName[])("%s", (name) => {
  test("has no instance without candidates, and the only one with one", () => {
    expect(new SimulatedCaller(name, 0).balancer.pick(0)).toBeUndefined();
    expect(new SimulatedCaller(name, 1).call(10)).toEqual([10]);
  });

  test.each([2, 5, 40])("spreads calls over %d equal instances", (count) => {
    for (const calls of new SimulatedCaller(name, count).call(500 * count)) expect(calls).toBeWithin(325, 675);
  });

  test("makes the same picks from the same seed", () => {
    expect(new SimulatedCaller(name, 7, 3).call(500)).toEqual(new SimulatedCaller(name, 7, 3).call(500));
  });

  test("picks only among the instances that a call has not tried", () => {
    const { balancer, instances, random } = new SimulatedCaller(name, 6);
    const untried = instances.slice(3);
    for (let draw = 0; draw < 200; draw++) {
      expect(untried).toContain(balancer.pickAmong(untried, 0, random() * 2 ** 32 >>> 0)!);
    }
  });

  test("gives an instance that is added calls, and one that is removed none", () => {
    const caller = new SimulatedCaller(name, 3);
    caller.call(300);
    caller.add(1);
    expect(caller.call(1_000)[3]).toBeGreaterThan(100);
    caller.balancer.update(caller.instances.slice(1), [], caller.nowMs);
    expect(caller.call(300)[0]).toBe(0);
  });

  test("stops calling an instance that fails fast, and returns to it when it has recovered", () => {
    const caller = new SimulatedCaller(name, 4);
    const bad = Object.assign(caller.instances[0]!, { takesMs: () => 0.01, outcome: () => "failed" });
    expect(caller.call(10_000)[0]).toBeLessThanOrEqual(FAILURES_TO_OPEN);
    Object.assign(bad, { takesMs: () => 1, outcome: () => "served" });
    caller.call(2_000, OPEN_FIRST_MS / 1_000);
    expect(caller.call(2_000)[0]).toBeGreaterThan(100);
  });

  test("stops calling an instance that has stalled", () => {
    const caller = new SimulatedCaller(name, 4);
    caller.call(500);
    caller.instances[0]!.takesMs = () => Infinity;
    caller.call(DEGRADED_AFTER_MS, 2);
    expect(caller.call(2_000)[0]).toBe(0);
  });

  test("gives an instance of weight 0 calls only when no other one can take them", () => {
    const caller = new SimulatedCaller(name, 1);
    caller.add(1, 0, { weight: 0 });
    expect(caller.call(100)).toEqual([100, 0]);
    caller.instances[0]!.outcome = () => "failed";
    expect(caller.call(100)).toEqual([FAILURES_TO_OPEN, 100 - FAILURES_TO_OPEN]);
  });

  test("gives an instance that rejects every call at once no more than its share", () => {
    const caller = new SimulatedCaller(name, 4);
    for (const instance of caller.instances) instance.takesMs = () => 100;
    Object.assign(caller.instances[0]!, { takesMs: () => 0.01, outcome: () => "rejected" });
    expect(caller.call(2_000)[0]).toBeLessThan(600);
  });

  test("spreads first attempts as before while other picks are made between them", () => {
    const caller = new SimulatedCaller(name, 4);
    const counts = [0, 0, 0, 0];
    for (let call = 0; call < 1_000; call++) {
      counts[caller.call(1).indexOf(1)]!++;
      caller.balancer.pickAmong(caller.instances.slice(2), caller.nowMs);
    }
    expect(Math.min(counts[0]!, counts[1]!, (counts[2]! + counts[3]!) / 2)).toBeGreaterThan(150);
  });

  test("calls all instances when all fail", () => {
    const caller = new SimulatedCaller(name, 3);
    for (const instance of caller.instances) instance.outcome = () => "failed";
    caller.call(300);
    expect(Math.min(...caller.call(600))).toBeGreaterThan(50);
  });

  test.each([0, -1, NaN, Infinity, "2"])("works when every weight is %p", (weight) => {
    const caller = new SimulatedCaller(name, 0);
    caller.add(3, 0, { weight, cpu: weight, memory: weight, uptimeMs: weight });
    expect(Math.min(...caller.call(3_000))).toBeGreaterThan(200);
  });

  test.each([NaN, -5, Infinity, 2 ** 32])("works when an instance reports a load of %p", (load) => {
    const caller = new SimulatedCaller(name, 3);
    caller.instances[0]!.says = () => [load, load];
    expect(Math.min(...caller.call(3_000).slice(1))).toBeGreaterThan(600);
    caller.instances[0]!.says = (...truth) => truth;
    caller.call(3_000, 100);
    expect(caller.call(3_000)[0]).toBeGreaterThan(300);
  });

  test.each([3_600_000, -3_600_000])("goes on after the clock has jumped by %d ms", (jumpMs) => {
    const caller = new SimulatedCaller(name, 3);
    caller.instances[0]!.outcome = () => "failed";
    caller.call(3_000);
    caller.instances[0]!.outcome = () => "served";
    caller.skewMs = jumpMs;
    caller.call(3_000, 20);
    expect(Math.min(...caller.call(3_000))).toBeGreaterThan(300);
  });

  test("picks among thousands of instances", () => {
    const caller = new SimulatedCaller(name, 5_000);
    expect(Math.max(...caller.call(2_000, 0.01).filter((calls) => calls > 0))).toBeLessThan(50);
  });
});
