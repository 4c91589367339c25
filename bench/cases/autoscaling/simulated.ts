import { peakOfUncoordinatedRule } from "../../../lib/agent/autoscaler/core/testing/uncoordinated_rules.ts";
import {
  knativeRule,
  kubernetesRule,
  oracleRule,
  runReference,
} from "../../../lib/agent/autoscaler/core/testing/reference_autoscalers.ts";
import { instanceSeconds, reversalsOf, type Run } from "../../../lib/agent/autoscaler/core/testing/run_metrics.ts";
import { callsOf, STEPS, type Trace, TRACES } from "../../../lib/agent/autoscaler/core/testing/load_traces.ts";
import { simulateCluster } from "../../../lib/agent/autoscaler/core/testing/cluster_simulation.ts";
import type { Case, Measurement } from "../../harness/mod.ts";

const SEEDS = [1, 2, 3, 4, 5];
const ROUGH = { lateSeconds: 6, loss: 0.1, isUneven: true };
const STEP = { first: 10, needed: 60, lateRounds: 3 };

export const scalingRules: Case = {
  name: "scaling-rules",
  summary: "instance-seconds and slow calls on four load traces, beside the rules of Kubernetes and Knative",
  needsBinary: false,
  measure: () => Promise.resolve(TRACES.flatMap(compare)),
};

export const scalingNews: Case = {
  name: "scaling-news",
  summary: "the peak after a step from 10 to 60 instances on 3, 20 and 100 nodes whose news is late and lost",
  needsBinary: false,
  measure: () =>
    Promise.resolve([3, 20, 100].flatMap((nodes): Measurement[] => {
      const trace = { name: "step", seconds: 150, needed: (second: number) => second < 30 ? STEP.first : STEP.needed };
      const runs = SEEDS.map((seed) =>
        simulateCluster(callsOf(trace, seed), { nodes, seed, first: STEP.first, ...ROUGH })
      );
      const peak = {
        metric: `${nodes} nodes: peak`,
        unit: "instances",
        value: Math.max(...runs.flatMap((r) => r.counts)),
      };
      const peakOf = (rule: "whole" | "part") =>
        Math.max(...SEEDS.map((seed) => peakOfUncoordinatedRule(rule, { ...STEP, nodes, seed })));
      return [
        { ...peak, reference: "each takes gap / nodes", referenceValue: peakOf("part"), target: { valueMax: 75 } },
        { ...peak, reference: "each fills the gap", referenceValue: peakOf("whole") },
        {
          metric: `${nodes} nodes: changes of direction`,
          unit: "turns",
          value: Math.max(...runs.map(({ counts }) => reversalsOf(counts))),
          reference: "steps of load",
          referenceValue: 1,
          target: { ratioMax: 2 },
        },
      ];
    })),
};

/** Means of all seeds. */
function compare(trace: Trace): Measurement[] {
  const first = Math.ceil(trace.needed(0));
  const meansOf = (play: (calls: readonly number[], seed: number) => Run) => {
    const means = { seconds: 0, percent: 0 };
    for (const seed of SEEDS) {
      const calls = callsOf(trace, seed);
      const run = play(calls, seed);
      means.seconds += instanceSeconds(run) / SEEDS.length;
      means.percent += 100 * Math.round(run.slowCalls) / calls.reduce((sum, count) => sum + count, 0) / SEEDS.length;
    }
    return means;
  };
  const own = meansOf((calls, seed) => simulateCluster(calls, { nodes: 1, seed, first }));
  const three = meansOf((calls, seed) => simulateCluster(calls, { nodes: 3, seed, first, ...ROUGH }));
  const peers = {
    Kubernetes: meansOf((calls) => runReference(kubernetesRule(), calls, first)),
    Knative: meansOf((calls) => runReference(knativeRule(), calls, first)),
  };
  const knowing = meansOf((calls) => runReference(oracleRule(trace.needed), calls, first));
  const slow = { metric: `${trace.name}: calls over 100 ms`, unit: "%", value: own.percent };
  const target = { ratioMax: 1 };
  return [
    ...Object.entries(peers).flatMap(([reference, peer]): Measurement[] => [{
      metric: `${trace.name}: instance-seconds`,
      unit: "s",
      value: own.seconds,
      reference,
      referenceValue: peer.seconds,
      ...trace === STEPS && { target },
    }, { ...slow, reference, referenceValue: peer.percent, target }]),
    { ...slow, reference: "perfect knowledge, limited growth", referenceValue: knowing.percent },
    {
      ...slow,
      metric: `${slow.metric}, 3 nodes`,
      value: three.percent,
      reference: "Knative",
      referenceValue: peers.Knative.percent,
      target,
    },
  ];
}
