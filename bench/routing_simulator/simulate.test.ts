import { expect, test } from "bun:test";
import { OURS } from "./callers.ts";
import { REFERENCES } from "./reference_balancers.ts";
import { FAULTS, TARGET_LOADS } from "./scenarios.ts";
import { simulate } from "./simulate.ts";

const SMALL = { count: 30, warmUpMs: 2_000, measureMs: 6_000, seed: 1 };
const adaptive = OURS.get("adaptive")!;

test("a server that is never short of cores answers after a call's own work, and a seed gives the same run", () => {
  const idle = { name: "idle", load: 0.1, setUp: () => {} };
  const figures = simulate(idle, adaptive, SMALL);
  expect(figures.p50Ms).toBeWithin(72, 88);
  expect(figures.errors).toBe(0);
  expect(simulate(idle, adaptive, SMALL)).toEqual(figures);
});

test.each([TARGET_LOADS[1]!, FAULTS[2]!])("$name: adaptive has less than half the p99 of least request", (scenario) => {
  const reference = simulate(scenario, REFERENCES.get("reference: least request of 2")!, SMALL);
  expect(simulate(scenario, adaptive, SMALL).p99Ms).toBeLessThan(reference.p99Ms / 2);
});
