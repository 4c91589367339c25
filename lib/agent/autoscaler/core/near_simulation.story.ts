import { expect, test } from "bun:test";
import { HOUR, MINUTE } from "../../../base/mod.ts";
import { seedCount } from "../../../base/testing/mod.ts";
import { detours } from "../../../vivaldi/testing/topologies.ts";
import { meanOverCalls, simulateGlobe } from "./testing/globe_simulation.ts";

const SEEDS = Array.from({ length: seedCount(1, 2, 20) }, (_, index) => index + 1);

test.each(SEEDS)("under steady demand no replica moves in an hour (seed %d)", (seed) => {
  const options = { matrix: detours(30, seed), seed, nodes: 30, durationMs: 80 * MINUTE, dayMs: Infinity };
  const { changesAtMs, replicasMax } = simulateGlobe(options);
  expect(changesAtMs.length).toBeGreaterThan(0);
  expect(changesAtMs.at(-1)).toBeLessThan(20 * MINUTE);
  expect(replicasMax).toBeLessThanOrEqual(6);
});

test.each(SEEDS)("replicas follow the demand round the globe, also with late and lost records (seed %d)", (seed) => {
  const options = { matrix: detours(16, seed), seed, nodes: 16, durationMs: HOUR, dayMs: HOUR, sampleMs: 2 * MINUTE };
  const run = simulateGlobe({ ...options, maxReplicas: 4, isRough: true });
  expect(meanOverCalls(run, "nearMs")).toBeLessThan(0.7 * meanOverCalls(run, "keptMs"));
  // Two nodes can take the last free place if each misses the other's claim.
  expect(run.replicasMax).toBeLessThanOrEqual(5);
});
