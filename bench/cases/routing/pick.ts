import { heapStats } from "bun:jsc";
import { Balancer, STRATEGIES, type StrategyName, TrackedInstance } from "../../../lib/rpc/routing/core/mod.ts";
import { type Case, compare, type Measurement } from "../../harness/mod.ts";

const PICKS = 100_000;
const WARM_UP_ROUNDS = 5;
const ROUNDS = 21;
/** By the number of instances, the longest that a pick may take. */
const TARGETS_NS = new Map([[10, 150], [1_000, 1_000]]);
const REFERENCE = "least-connections";

export const routingPick: Case = {
  name: "routing-pick",
  summary: "time and memory that choosing an instance takes, among 10 and 1,000",
  needsBinary: false,
  measure() {
    const measurements = [...TARGETS_NS].flatMap(([count, valueMax]): Measurement[] => {
      const sides = { ours: pickerOf("adaptive", count), reference: pickerOf(REFERENCE, count) };
      const rounds = Array.from({ length: WARM_UP_ROUNDS + ROUNDS }, () => [sides.ours(), sides.reference()] as const)
        .slice(WARM_UP_ROUNDS);
      const times = { ours: rounds.map(([ours]) => ours), reference: rounds.map(([, reference]) => reference) };
      const about = { metric: `a pick among ${count}`, unit: "ns", reference: REFERENCE, target: { valueMax } };
      return [compare(times, about), {
        metric: `objects made by a pick among ${count}`,
        unit: "objects",
        value: objectsPerPick(sides.ours),
        reference: REFERENCE,
        referenceValue: objectsPerPick(sides.reference),
        target: { valueMax: 0 },
      }];
    });
    return Promise.resolve(measurements);
  },
};

/** Makes what picks `PICKS` times among instances with different loads and latencies, and gives the nanoseconds of one. */
function pickerOf(strategy: StrategyName, count: number): () => number {
  const balancer = new Balancer(STRATEGIES[strategy], Math.random);
  const instances = Array.from({ length: count }, (_, index) => new TrackedInstance(`s@${index}`, 1));
  balancer.update(instances, [], 0);
  for (const instance of instances) {
    instance.report(Math.floor(8 * Math.random()), 1 + Math.random(), 0);
    instance.measure(1 + Math.random(), 0);
  }
  return () => {
    const beganAt = performance.now();
    for (let pick = 0; pick < PICKS; pick++) balancer.pick(0.5)!.picks++;
    return (performance.now() - beganAt) * 1e6 / PICKS;
  };
}

/** To a hundredth: counting makes some objects itself. */
function objectsPerPick(picker: () => number): number {
  Bun.gc(true);
  const before = heapStats().objectCount;
  picker();
  return Math.max(0, Math.floor(100 * (heapStats().objectCount - before) / PICKS) / 100);
}
