import { type ScalingReport, STOPPED_NOTE } from "../../service/agent_api/mod.ts";
import type { Explanation } from "./core/mod.ts";
import type { ScalingView } from "../core/mod.ts";
import { baseMinimum, effectivePolicy, type ScalingSettings } from "./effective_policy.ts";

/** The inputs of a service's scaling report. */
export interface ScalingFacts {
  readonly service: string;
  readonly settings: ScalingSettings;
  readonly isKept: boolean;
  readonly view: ScalingView;
  /** The autoscaler's state; undefined if the service has no rules or is stopped. */
  readonly explanation: Explanation | undefined;
  readonly notes: readonly string[];
  nameOf(node: string): string;
  /** The current time, on the same clock as `Decision.at`. */
  readonly now: number;
}

/** The answer to the agent's method `scaling`. */
export function reportOf(
  { service, settings, isKept, view, explanation, notes, nameOf, now }: ScalingFacts,
): ScalingReport {
  const { mode, rules, replicas } = settings;
  const { min, max, cooldownMs } = effectivePolicy(settings, new Date());
  const hasTicked = explanation !== undefined && explanation.shares.length > 0;
  const isDeciding = mode === "auto" && hasTicked;
  const state = mode === "manual" || hasTicked
    ? []
    : [explanation === undefined ? STOPPED_NOTE : "nothing is measured yet"];
  const ceiling = view.ceiling === Infinity
    ? []
    : [`only ${view.ceiling} can run on this node: each needs something that only one process can have`];
  return {
    service,
    mode,
    isKept,
    min,
    max,
    baseMin: baseMinimum(settings),
    cooldownMs,
    rules,
    wanted: isDeciding ? Math.min(max, explanation.wanted) : isKept ? replicas : view.target,
    gauges: [...explanation?.gauges ?? []],
    shares: (explanation?.shares ?? []).map(({ node, share, serving, weight, room }) => (
      { node: nameOf(node), share, serving, weight: weight ?? null, room: room ?? null }
    )),
    notes: [...state, ...isDeciding ? explanation.notes : [], ...ceiling, ...notes],
    decisions: (explanation?.decisions ?? []).map(({ at, ...decision }) => (
      { ...decision, at: new Date(Date.now() - (now - at)) }
    )),
  };
}
