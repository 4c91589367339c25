import { peakOfGapRule } from "../../../lib/autoscaler/testing/gap_rules.ts";
import { knativeRule, kubernetesRule, runPeer } from "../../../lib/autoscaler/testing/peer_rules.ts";
import { instanceSeconds, turnsOf } from "../../../lib/autoscaler/testing/run_figures.ts";
import { callsOf, STEPS, TRACES } from "../../../lib/autoscaler/testing/traces.ts";
import { runWorld } from "../../../lib/autoscaler/testing/world.ts";
import type { Case, Measurement } from "../../harness/mod.ts";

const SEEDS = [1, 2, 3, 4, 5];
const STEP = { first: 10, needed: 60, lateRounds: 3 };

export const scalingRules: Case = {
  name: "scaling-rules",
  summary: "instance-seconds and slow calls on four load traces, beside the rules of Kubernetes and Knative",
  needsBinary: false,
  measure: () =>
    Promise.resolve(TRACES.flatMap((trace) => {
      const [calls, first] = [callsOf(trace, 1), Math.ceil(trace.needed(0))];
      const own = runWorld(calls, { nodes: 1, seed: 1, first });
      const percent = (slow: number): number => 100 * Math.round(slow) / calls.reduce((sum, count) => sum + count, 0);
      const peers = [["Kubernetes", kubernetesRule()], ["Knative", knativeRule()]] as const;
      return peers.flatMap(([reference, rule]): Measurement[] => {
        const peer = runPeer(rule, calls, first);
        return [{
          metric: `${trace.name}: instance-seconds`,
          unit: "s",
          value: instanceSeconds(own),
          reference,
          referenceValue: instanceSeconds(peer),
          ...trace === STEPS && { target: { ratioMax: 1 } },
        }, {
          metric: `${trace.name}: calls over 100 ms`,
          unit: "%",
          value: percent(own.slowCalls),
          reference,
          referenceValue: percent(peer.slowCalls),
          // The measure is the rule that costs less on plateaus. Knative's runs 43 % more instances.
          ...reference === "Kubernetes" && { target: { ratioMax: 1 } },
        }];
      });
    })),
};

export const scalingNews: Case = {
  name: "scaling-news",
  summary: "the peak after a step from 10 to 60 instances on 3, 20 and 100 nodes whose news is late and lost",
  needsBinary: false,
  measure: () =>
    Promise.resolve([3, 20, 100].flatMap((nodes): Measurement[] => {
      const trace = { name: "step", seconds: 150, needed: (second: number) => second < 30 ? STEP.first : STEP.needed };
      const runs = SEEDS.map((seed) =>
        runWorld(callsOf(trace, seed), { nodes, seed, first: STEP.first, lateSeconds: 6, loss: 0.1, isUneven: true })
      );
      const peak = {
        metric: `${nodes} nodes: peak`,
        unit: "instances",
        value: Math.max(...runs.flatMap((r) => r.counts)),
      };
      const peakOf = (rule: "whole" | "part") =>
        Math.max(...SEEDS.map((seed) => peakOfGapRule(rule, { ...STEP, nodes, seed })));
      return [
        { ...peak, reference: "each takes gap / nodes", referenceValue: peakOf("part"), target: { valueMax: 75 } },
        { ...peak, reference: "each fills the gap", referenceValue: peakOf("whole") },
        {
          metric: `${nodes} nodes: changes of direction`,
          unit: "turns",
          value: Math.max(...runs.map(({ counts }) => turnsOf(counts))),
          reference: "steps of load",
          referenceValue: 1,
          target: { ratioMax: 2 },
        },
      ];
    })),
};
