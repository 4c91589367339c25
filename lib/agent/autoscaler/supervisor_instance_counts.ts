import type { Outcome, Policy } from "./core/mod.ts";
import type { ScalingAdvice } from "../core/mod.ts";
import { baseMinimum, type ScalingSettings } from "./effective_policy.ts";

/**
 * Converts a tick's outcome into advice for the supervisor: how many instances to run, and how many to keep even when
 * idle.
 */
export function adviceOf(
  { share, isBusy, isShort }: Outcome,
  settings: ScalingSettings,
  { min }: Policy,
  isKept: boolean,
): Pick<ScalingAdvice, "count" | "least"> {
  if (settings.mode !== "auto") return { count: 0, least: settings.replicas };
  if (!isKept) {
    // Without `minReplicas`, idle instances keep running, and only the autoscaler scales the service in.
    return { count: share, least: isBusy || (settings.minReplicas === undefined && share > 1) ? share : min };
  }
  // The cluster's placement sets the instance count. This advice only restarts instances that were stopped as idle,
  // when the load or the timetable needs them.
  const isTimed = min > baseMinimum(settings);
  return { count: isShort || isTimed ? share : 0, least: isBusy || isTimed ? share : 0 };
}
