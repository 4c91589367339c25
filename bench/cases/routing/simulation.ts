import type { Case, Measurement } from "../../harness/mod.ts";
import { FAULTS, RAMP, TARGET_LOADS, UNIFORM } from "../../routing_simulator/scenarios.ts";
import { runAll } from "../../routing_simulator/comparison_table.ts";

const LEAST_REQUEST = "reference: least request of 2";
/** At the two target loads, adaptive's p99 is at most this part of that of least request. */
const RATIOS_MAX = [1 / 2, 1 / 5];

export const routingSimulation: Case = {
  name: "routing-simulation",
  summary: "p99 of adaptive beside every other strategy, 100 simulated clients and servers (takes minutes)",
  needsBinary: false,
  measure({ progress }) {
    const measurements = [...TARGET_LOADS, ...RAMP, UNIFORM, ...FAULTS].flatMap((scenario): Measurement[] => {
      progress(scenario.name);
      const column = runAll(scenario);
      const ours = column.get("adaptive")!;
      const p99 = (reference: string, ratioMax: number): Measurement => ({
        metric: `p99, ${scenario.name}`,
        unit: "ms",
        value: ours.p99Ms,
        reference,
        referenceValue: column.get(reference)!.p99Ms,
        target: { ratioMax },
      });
      const [best] = [...column].filter(([name]) => name !== "adaptive").sort(([, a], [, b]) => a.p99Ms - b.p99Ms)[0]!;
      const ratioMax = RATIOS_MAX[TARGET_LOADS.indexOf(scenario)];
      const reference = "reference: round robin";
      const referenceValue = column.get(reference)!.goodput;
      const goodput = { metric: "goodput, uniform", unit: "calls/s", value: ours.goodput, reference, referenceValue };
      return [
        p99(best, 1.05),
        ...ratioMax === undefined ? [] : [p99(LEAST_REQUEST, ratioMax)],
        ...scenario === UNIFORM ? [{ ...goodput, target: { ratioMin: 0.99 } }] : [],
      ];
    });
    return Promise.resolve(measurements);
  },
};
