/** Models of the published rules of two other autoscalers, with their defaults. Their metrics arrive without delay. */
import { Pool, QueueModel, RPS_TARGET } from "./queue_model.ts";
import type { Run } from "./run_metrics.ts";

/** Gets the calls of all seconds so far, and returns the number of instances. */
export type ReferenceRule = (calls: readonly number[], count: number, ready: number) => number;

/**
 * Kubernetes' horizontal pod autoscaler: a tick every 15 s, a tolerance of 10 %, growth by 100 % or 4 pods per tick, and
 * shrinking to the highest recommendation of 300 s.
 */
export function kubernetesRule(): ReferenceRule {
  const recommendations: number[] = [];
  return (calls, count, ready) => {
    if (calls.length % 15 !== 0) return count;
    const ratio = meanOfLast(calls, 15) / ready / RPS_TARGET;
    const desired = Math.abs(ratio - 1) <= 0.1 ? count : Math.ceil(ratio * ready);
    recommendations.push(desired);
    if (desired > count) return Math.min(desired, Math.max(2 * count, count + 4));
    return Math.min(count, Math.max(...recommendations.slice(-300 / 15)));
  };
}

/**
 * Knative's pod autoscaler: a tick every 2 s, a stable window of 60 s, a panic window of 6 s with a threshold of 200 %, and
 * shrinking by half per tick at most. It aims at `utilisation` of the target, by default 70 %.
 */
export function knativeRule(utilisation = 0.7): ReferenceRule {
  let panic: { until: number; pods: number } | undefined;
  return (calls, count, ready) => {
    const second = calls.length;
    if (second % 2 !== 0) return count;
    const [stable = 0, urgent = 0] = [60, 6].map((span) =>
      Math.max(Math.floor(ready / 2), Math.ceil(meanOfLast(calls, span) / (RPS_TARGET * utilisation)))
    );
    if (urgent >= 2 * ready) panic = { until: second + 60, pods: panic?.pods ?? 0 };
    else if (panic !== undefined && second > panic.until) panic = undefined;
    return panic === undefined ? stable : panic.pods = Math.max(panic.pods, stable, urgent);
  };
}

/** No real rule: it knows the need of each second at once, and obeys only Cell's limit on growth. */
export function oracleRule(needed: (second: number) => number): ReferenceRule {
  const counts = [Math.ceil(needed(0))];
  return (calls) => {
    const base = Math.min(...counts.slice(-15));
    counts.push(Math.min(Math.ceil(needed(calls.length - 1) - 1e-9), Math.max(2 * base, base + 4)));
    return counts.at(-1)!;
  };
}

/** Plays a trace under a reference rule, from `first` instances on. */
export function runReference(rule: ReferenceRule, calls: readonly number[], first: number): Run {
  const pool = new Pool(first);
  const queue = new QueueModel();
  const seen: number[] = [];
  let slowCalls = 0;
  const counts = calls.map((arrivals, second) => {
    const ready = pool.serving(second).length;
    slowCalls += queue.second(arrivals, ready).slow;
    seen.push(arrivals);
    pool.resize(Math.max(1, rule(seen, pool.size, ready)), second);
    return pool.size;
  });
  return { counts, slowCalls };
}

function meanOfLast(values: readonly number[], count: number): number {
  const last = values.slice(-count);
  return last.reduce((sum, value) => sum + value, 0) / last.length;
}
