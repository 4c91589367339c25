import { MIB, MINUTE, SECOND } from "../../base/mod.ts";
import { isTimeZone, parseHours } from "./scheduled_minimum.ts";

/** The keys of `cell.toml` that scale a service by its load and by its callers. Each target is per instance. */
export interface ScalingRules {
  /** The CPU target as a fraction of one core: 0.6 is 60 %. */
  cpuTarget?: number;
  /** The target for concurrent calls. */
  inFlightTarget?: number;
  /** The target for calls per second. */
  rpsTarget?: number;
  p99TargetMs?: number;
  memoryTargetBytes?: number;
  /** The name of an exported method `() => number` that returns a custom metric. */
  metric?: string;
  metricTarget?: number;
  /** Demand has to stay low for this long before instances end. */
  cooldownMs?: number;
  /** Higher minimums for spans of the week, such as "Mon-Fri 08:00-18:00". */
  minReplicasAt?: { [hours: string]: number };
  /** The time zone of `minReplicasAt`; UTC by default. */
  timeZone?: string;
  /**
   * The target round-trip time from callers to their nearest instance. It applies only to services that the cluster
   * places itself.
   */
  nearMs?: number;
}

/** The maximum CPU target, in cores. A service may use several. */
export const CPU_TARGET_MAX = 64;
/** The minimum memory target. Even an empty worker uses more. */
const MEMORY_TARGET_MIN = 8 * MIB;
const COOLDOWN_MS_MAX = 24 * 60 * MINUTE;
/**
 * The maximum number of entries in `minReplicasAt`. A service's encoded rules must fit into 200 bytes of its replicated
 * record.
 */
const SPANS_MAX = 8;
const METRIC_BYTES_MAX = 40;
const MINIMUM_MAX = 1000;

/** A rule's key in `cell.toml`, the description of its valid values, and its validator. */
interface Rule<Value> {
  readonly key: string;
  readonly expected: string;
  isValid(value: Value): boolean;
}

const isPositive = (value: number): boolean => value > 0 && value < Infinity;

/** The definition of every scaling rule. */
export const RULES: { readonly [Name in keyof Required<ScalingRules>]: Rule<NonNullable<ScalingRules[Name]>> } = {
  cpuTarget: {
    key: "cpu_target",
    expected: 'a share of one core such as "60%" or 0.6',
    isValid: (share) => share > 0 && share <= CPU_TARGET_MAX,
  },
  inFlightTarget: { key: "in_flight_target", expected: "a number of calls above 0, such as 50", isValid: isPositive },
  rpsTarget: { key: "rps_target", expected: "calls a second above 0, such as 200", isValid: isPositive },
  p99TargetMs: { key: "p99_target", expected: 'a duration above 0 in quotes, such as "100ms"', isValid: isPositive },
  memoryTargetBytes: {
    key: "memory_target",
    expected: 'a size in quotes above the use of an idle instance, such as "512MB"',
    isValid: (bytes) => bytes >= MEMORY_TARGET_MIN && bytes < Infinity,
  },
  metric: {
    key: "metric",
    expected: `an exported method () => number with a name of up to ${METRIC_BYTES_MAX} letters, such as "backlog"`,
    isValid: (name) => /^\S+$/.test(name) && new TextEncoder().encode(name).length <= METRIC_BYTES_MAX,
  },
  metricTarget: { key: "metric_target", expected: "a number above 0, such as 100", isValid: isPositive },
  cooldownMs: {
    key: "cooldown",
    expected: 'a duration in quotes such as "60s", of 24 hours at most',
    isValid: (ms) => ms >= 0 && ms <= COOLDOWN_MS_MAX,
  },
  minReplicasAt: {
    key: "min_replicas_at",
    expected: `up to ${SPANS_MAX} times with their minimums, such as { "Mon-Fri 08:00-18:00" = 5 }`,
    isValid: (table) =>
      Object.keys(table).length <= SPANS_MAX &&
      Object.entries(table).every(([hours, count]) =>
        parseHours(hours) !== undefined && Number.isInteger(count) && count >= 0 && count <= MINIMUM_MAX
      ),
  },
  timeZone: { key: "time_zone", expected: 'a time zone such as "Europe/Berlin"', isValid: isTimeZone },
  nearMs: {
    key: "near",
    expected: 'a round trip in quotes of 1 ms to 10 s, such as "20ms"',
    isValid: (ms) => ms >= 1 && ms <= 10 * SECOND,
  },
};

/** A rule that cannot be used. */
export interface RuleFlaw {
  readonly name: keyof ScalingRules;
  readonly expected: string;
}

/** The first rule that is out of its bounds, or contradicts another one or the maximum. */
export function ruleFlaw(rules: ScalingRules, maxReplicas = Infinity): RuleFlaw | undefined {
  for (const name of Object.keys(RULES) as (keyof ScalingRules)[]) {
    const { expected, isValid } = RULES[name] as Rule<unknown>;
    if (rules[name] !== undefined && !isValid(rules[name])) return { name, expected };
  }
  if (rules.metric !== undefined && rules.metricTarget === undefined) {
    return { name: "metric", expected: "a target beside it, such as metric_target = 100" };
  }
  if (rules.metric === undefined && rules.metricTarget !== undefined) {
    return { name: "metricTarget", expected: 'a method beside it, such as metric = "backlog"' };
  }
  const isAboveMax = Object.values(rules.minReplicasAt ?? {}).some((count) => count > maxReplicas);
  return isAboveMax ? { name: "minReplicasAt", expected: `at most max_replicas, which is ${maxReplicas}` } : undefined;
}

const TARGETS = [
  "cpuTarget",
  "inFlightTarget",
  "rpsTarget",
  "p99TargetMs",
  "memoryTargetBytes",
  "metric",
  "metricTarget",
] as const;

/** Whether the rules name a target. */
export function hasTarget(rules: ScalingRules): boolean {
  return TARGETS.some((name) => rules[name] !== undefined);
}

/** Whether the rules name a target or a timetable. */
export function hasLoadRule(rules: ScalingRules): boolean {
  return hasTarget(rules) || Object.keys(rules.minReplicasAt ?? {}).length > 0;
}

/** Whether the rules control the instance count, by load or by the callers' location. */
export function isScaling(rules: ScalingRules): boolean {
  return hasLoadRule(rules) || rules.nearMs !== undefined;
}

/** The rules after a change. The targets are replaced together, so that one can be dropped. Other rules stay unless given. */
export function rulesAfter(before: ScalingRules, given: ScalingRules): ScalingRules {
  const isReplaced = (name: string): boolean => hasTarget(given) && TARGETS.some((target) => target === name);
  const entries = (Object.keys(RULES) as (keyof ScalingRules)[]).map((name) =>
    [name, isReplaced(name) ? given[name] : given[name] ?? before[name]] as const
  );
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/**
 * Returns the scaling rules after a deploy. The request's `scaling` replaces all earlier rules, even if it is empty.
 * Its `cpuTarget`, a field that predates `scaling`, is applied on top.
 */
export function rulesAfterDeploy(
  before: ScalingRules,
  { cpuTarget, scaling }: { cpuTarget?: number; scaling?: ScalingRules },
): ScalingRules {
  return rulesAfter(scaling === undefined ? before : {}, { ...scaling, ...cpuTarget !== undefined && { cpuTarget } });
}
