import { expect, test } from "bun:test";
import { PlanPauses } from "./plan_pauses.ts";

test.each([[1, 200], [50, 1000]])(
  "after a step of %d ms, the next ones wait %d ms and become one",
  (tookMs, pauseMs) => {
    const pauses = new PlanPauses();
    for (const service of ["hello", "quiet"]) pauses.onStep(service, 100, tookMs, 0);
    pauses.onStep("small", 3, tookMs, 0);
    expect(pauses.nextAtMs).toBe(Infinity);
    expect(["hello", "hello", "small"].map((service) => pauses.defer(service))).toEqual([true, true, false]);
    expect(pauses.nextAtMs).toBe(pauseMs);
    expect([pauses.take(pauseMs - 1), pauses.take(pauseMs)]).toEqual([[], ["hello"]]);
    expect(pauses.defer("hello")).toBe(false);
  },
);
