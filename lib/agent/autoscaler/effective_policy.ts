import { COOLDOWN_MS_DEFAULT, MAX_DEFAULT, type Policy } from "./core/mod.ts";
import { minimumAt, type ScalingRules } from "../../service/scaling_rules/mod.ts";

/** The stored settings of how a service scales. */
export interface ScalingSettings {
  readonly mode: "auto" | "fixed" | "manual";
  readonly rules: ScalingRules;
  /** The requested instance count. */
  readonly replicas: number;
  /** The minimum instance count. If undefined, `replicas` is the minimum and idle instances keep running. */
  readonly minReplicas: number | undefined;
  readonly maxReplicas: number | undefined;
}

/** Returns the minimum instance count when no entry of the timetable `minReplicasAt` applies. */
export function baseMinimum({ replicas, minReplicas = replicas }: ScalingSettings): number {
  return Math.min(minReplicas, replicas);
}

/** The bounds and targets that hold at a time. */
export function effectivePolicy(settings: ScalingSettings, date: Date): Policy {
  const { rules, replicas, maxReplicas } = settings;
  const { minReplicasAt, timeZone = "UTC", cooldownMs = COOLDOWN_MS_DEFAULT } = rules;
  const max = maxReplicas ?? Math.max(MAX_DEFAULT, replicas, ...Object.values(minReplicasAt ?? {}));
  const timed = minReplicasAt === undefined ? undefined : minimumAt(minReplicasAt, timeZone, date);
  const targets = {
    cpu: rules.cpuTarget,
    inFlight: rules.inFlightTarget,
    rps: rules.rpsTarget,
    memory: rules.memoryTargetBytes,
    custom: rules.metricTarget,
  };
  return {
    min: Math.min(max, Math.max(timed ?? 0, baseMinimum(settings))),
    max,
    targets: Object.fromEntries(Object.entries(targets).filter(([, target]) => target !== undefined)),
    p99Ms: rules.p99TargetMs,
    method: rules.metric,
    cooldownMs,
  };
}
