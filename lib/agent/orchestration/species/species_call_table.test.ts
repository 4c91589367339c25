import { expect, test } from "bun:test";
import { type CallSample, SpeciesCallTable } from "./species_call_table.ts";

function sampleOf(pid: number, uptimeMs: number, callers: Record<string, number>): CallSample {
  const list = Object.entries(callers).map(([service, calls]) => ({ service, calls }));
  return {
    pid,
    species: "a",
    uptimeMs,
    calls: list.reduce((sum, { calls }) => sum + calls, 0),
    errors: 0,
    callers: list,
  };
}

test("only calls since the table began count, and they outlast their instances", () => {
  const table = new SpeciesCallTable(1_000);
  table.add(sampleOf(1, 900, { gone: 5, shop: 5 }), 1_100);
  table.add(sampleOf(1, 1_800, { gone: 5, shop: 6 }), 2_000);
  table.keepOnly([]);
  table.add(sampleOf(2, 100, { "": 2 }), 3_000);
  expect(table.of("a", 3_500)).toEqual({
    species: "a",
    calls: 3,
    errors: 0,
    callers: [{ service: "shop", agoMs: 1_500 }, { service: "cell", agoMs: 500 }],
  });
});

test("a caller that reads a stream is a caller now", () => {
  const table = new SpeciesCallTable(1_000);
  table.add({ ...sampleOf(1, 900, { feed: 0, shop: 5 }), waitingCallers: ["feed"] }, 1_100);
  expect(table.of("a", 1_100).callers).toEqual([{ service: "feed", agoMs: 0 }]);
});
