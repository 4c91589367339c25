import { expect, test } from "bun:test";
import { IS_SOAK, seedCount, SOAK_LIMIT_MS, soakSize } from "../../../base/testing/mod.ts";
import { forEachSeed } from "../../../base/sim/mod.ts";
import { knativeRule, kubernetesRule, runReference } from "./testing/reference_autoscalers.ts";
import { instanceSeconds, reversalsOf } from "./testing/run_metrics.ts";
import { callsOf, RAMP, SINE, STEPS, type Trace } from "./testing/load_traces.ts";
import { type ClusterSimulationOptions, simulateCluster } from "./testing/cluster_simulation.ts";

/** Records are up to three ticks late, and a tenth is lost. */
const ROUGH = { lateSeconds: 6, loss: 0.1, isUneven: true };

/** Runs a scenario with fixed seeds; `make soak` adds fresh ones. */
function scenario(name: string, run: (seed: number) => void, seeds = 8): void {
  test(
    name,
    () => forEachSeed({ file: import.meta.path, test: name, count: soakSize(1, seeds) }, run),
    SOAK_LIMIT_MS,
  );
}

function countsOf(
  seconds: number,
  needed: Trace["needed"],
  options: Omit<ClusterSimulationOptions, "first">,
): readonly number[] {
  const calls = callsOf({ name: "", seconds, needed }, options.seed);
  return simulateCluster(calls, { ...ROUGH, first: Math.ceil(needed(0)), ...options }).counts;
}

for (const nodes of [3, 20, 100].slice(0, seedCount(1, 3, 3))) {
  scenario(`${nodes} nodes follow a step up without overshooting`, (seed) => {
    const counts = countsOf(nodes === 100 && !IS_SOAK ? 120 : 400, (second) => second < 30 ? 10 : 60, { nodes, seed });
    // Nodes that each take gap / nodes at random, and then wait for their records, peak at 71.
    expect(Math.max(...counts)).toBeLessThan(71);
    expect(counts.at(-1)).toBeGreaterThanOrEqual(60 / 1.1);
    expect(reversalsOf(counts)).toBeLessThanOrEqual(2);
  }, nodes === 100 ? 4 : 20);
  if (nodes === 100 && !IS_SOAK) continue;

  scenario(`${nodes} nodes follow a step down`, (seed) => {
    const counts = countsOf(480, (second) => second < 70 ? 60 : 12, { nodes, seed });
    expect(Math.min(...counts)).toBeGreaterThanOrEqual(12 / 1.1);
    expect(counts.at(-1)).toBeLessThanOrEqual(14);
    expect(reversalsOf(counts)).toBeLessThanOrEqual(2);
  }, nodes === 100 ? 4 : 20);

  scenario(`${nodes} nodes never exceed the maximum`, (seed) => {
    const counts = countsOf(200, (second) => second < 30 ? 5 : 90, { nodes, seed, loss: 0.4, policy: { max: 37 } });
    expect(Math.max(...counts)).toBe(37);
  }, nodes === 100 ? 4 : 20);

  scenario(`each half of ${nodes} nodes scales to its own demand`, (seed) => {
    const counts = countsOf(420, (second) => second < 140 ? 30 : 50, { nodes, seed, partition: [70, 220] });
    expect(Math.max(...counts)).toBeLessThanOrEqual(50 * 1.25);
    expect(Math.min(...counts.slice(210))).toBeGreaterThanOrEqual(50 / 1.1 - 1);
  }, nodes === 100 ? 4 : 20);
}

for (const nodes of IS_SOAK ? [3, 20, 100] : [3]) {
  scenario(`${nodes} nodes follow a ramp and a sine wave`, (seed) => {
    for (const { needed } of [RAMP, SINE]) {
      const counts = countsOf(600, needed, { nodes, seed });
      expect(Math.max(...counts)).toBeLessThanOrEqual(60 * 1.25);
      expect(Math.max(...counts)).toBeGreaterThanOrEqual(60 / 1.15);
    }
  }, nodes === 100 ? 2 : 10);
}

scenario(
  "plateaus cost no more than under either peer's rule, and fewer calls are slow than under the cheaper one",
  (seed) => {
    for (const trace of [STEPS, RAMP, SINE]) {
      const calls = callsOf(trace, seed);
      const first = Math.ceil(trace.needed(0));
      const own = simulateCluster(calls, { nodes: 1, seed, first });
      const kubernetes = runReference(kubernetesRule(), calls, first);
      const knative = runReference(knativeRule(), calls, first);
      expect(instanceSeconds(own)).toBeLessThanOrEqual(Math.min(instanceSeconds(kubernetes), instanceSeconds(knative)));
      expect(own.slowCalls).toBeLessThan(kubernetes.slowCalls);
    }
  },
  4,
);
