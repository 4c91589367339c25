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
    // Without a minimum of its own, a service loses instances to the autoscaler only.
    return { count: share, least: isBusy || (settings.minReplicas === undefined && share > 1) ? share : min };
  }
  // The fleet sets the number. Instances that have ended as idle come back for the load or the timetable.
  const isTimed = min > baseMinimum(settings);
  return { count: isShort || isTimed ? share : 0, least: isBusy || isTimed ? share : 0 };
}
