import { MIB, SECOND } from "../../../base/mod.ts";
import type { Demand } from "./demand_record.ts";
import { ALARM_MS } from "./timing_constants.ts";
import { type Metric, METRICS, type Policy, sumOf } from "./scaling_policy.ts";

/** The CPU target that the latency rule assumes where the service names none. */
export const CPU_TARGET_ASSUMED = 0.7;
/** The minimum number of slow calls in the alarm window that counts as high latency. Fewer may be chance. */
const SLOW_CALLS_MIN = 3;
/** CPU demand below this value, measured in instances, is the noise of an idle process. */
const IDLE_LOAD = 0.1;

/** One metric beside its target. */
export interface Gauge {
  readonly metric: Metric | "p99";
  /**
   * The mean per serving instance, from the window with the higher value. For "p99", the slowest node's value in
   * milliseconds.
   */
  readonly measured: number;
  readonly target: number;
  /** The instances that this metric needs: its sum divided by the target, not rounded. 0 for "p99". */
  readonly instances: number;
  /** The display text, such as `cpu 83% of 50%`. */
  readonly text: string;
}

/** The demand of all nodes together, in instances. */
export interface ClusterDemand {
  readonly gauges: readonly Gauge[];
  /**
   * The number of instances that the load needs: the maximum over the short and the long window, and over all metrics
   * except memory.
   */
  readonly load: number;
  /** Like `load`, but only from the short window (`ALARM_MS`). */
  readonly alarm: number;
  /** The display text of the gauge that determines `load`. */
  readonly cause: string;
  /**
   * The number of instances that answer calls, at least 1. `rps` is their calls per second, from the averaging window
   * with the higher value.
   */
  readonly serving: number;
  readonly rps: number;
  /** "slow": the latency is over its target while the instances are busy. "waiting": over it while they are not. */
  readonly latency: "well" | "slow" | "waiting";
  /** Whether the CPU or the custom metric shows work, which can happen without calls. */
  readonly isBusy: boolean;
  readonly isUnknown: boolean;
  readonly isChanging: boolean;
  readonly isCrashLooping: boolean;
}

/** Sums the demand records of all nodes, and converts the load into a number of instances. */
export function clusterDemandOf(demands: readonly Demand[], policy: Policy): ClusterDemand {
  const up = sumOf(demands, (demand) => demand.serving);
  const serving = Math.max(1, up);
  const isUnknown = demands.some((demand) => demand.isUnknown);
  const total = (window: "calm" | "alarm", metric: Metric) => sumOf(demands, (demand) => demand[window][metric]);
  const { p99Ms, targets: given } = policy;
  // A latency target only scales out. If it is the only target, assume a CPU target for scaling in.
  const targets = p99Ms !== undefined && Object.keys(given).length === 0 ? { cpu: CPU_TARGET_ASSUMED } : given;
  const gauge = (metric: Gauge["metric"], measured: number, target: number, instances: number): Gauge => {
    const figures = `${show(metric, measured)} of ${show(metric, target)}`;
    const text = `${nameOf(metric, policy)} ${whyNoFigure(metric, measured, up, isUnknown) ?? figures}`;
    return { metric, measured, target, instances, text };
  };
  const sums = METRICS.flatMap((metric) => {
    const target = targets[metric];
    if (target === undefined) return [];
    const sum = Math.max(metric === "memory" ? 0 : total("calm", metric), total("alarm", metric));
    return [{ gauge: gauge(metric, sum / serving, target, sum / target), alarm: total("alarm", metric) / target }];
  });
  const loads = sums.filter((one) => one.gauge.metric !== "memory");
  const [greatest] = loads.map((one) => one.gauge).sort((a, b) => b.instances - a.instances);
  const slow = sumOf(demands, ({ slowPerSecond }) => slowPerSecond);
  const isSlow = p99Ms !== undefined && slow > total("alarm", "rps") / 100 &&
    Math.round(slow * ALARM_MS / SECOND) >= SLOW_CALLS_MIN;
  const isLoaded = total("alarm", "cpu") / serving > (targets.cpu ?? CPU_TARGET_ASSUMED) / 2 ||
    total("alarm", "inFlight") / serving > (targets.inFlight ?? Infinity) / 2;
  const latency = p99Ms === undefined ? [] : [gauge("p99", Math.max(0, ...demands.map((one) => one.p99Ms)), p99Ms, 0)];
  return {
    gauges: [...sums.map((one) => one.gauge), ...latency],
    load: greatest?.instances ?? 0,
    alarm: Math.max(0, ...loads.map(({ alarm }) => alarm)),
    cause: greatest?.text ?? sums[0]?.gauge.text ?? "no target",
    serving,
    rps: Math.max(total("calm", "rps"), total("alarm", "rps")),
    latency: !isSlow ? "well" : isLoaded ? "slow" : "waiting",
    isBusy: total("alarm", "cpu") >= IDLE_LOAD * (targets.cpu ?? Infinity) || total("alarm", "custom") > 0,
    isUnknown,
    isChanging: demands.some(({ isChanging }) => isChanging),
    isCrashLooping: demands.some(({ isCrashLooping }) => isCrashLooping),
  };
}

/** Returns the text to display for a metric that could not be measured; undefined if it has a value. */
function whyNoFigure(metric: Gauge["metric"], measured: number, up: number, isUnknown: boolean): string | undefined {
  if (metric === "memory" && measured === 0) return "does not count without calls";
  if (metric !== "custom") return undefined;
  return up === 0
    ? "is not measured while no instance runs; only a call starts one"
    : isUnknown
    ? "unknown"
    : undefined;
}

function nameOf(metric: Gauge["metric"], { method }: Policy): string {
  return metric === "custom" ? method ?? metric : metric === "inFlight" ? "in flight" : metric;
}

function show(metric: Gauge["metric"], value: number): string {
  if (metric === "cpu") return `${Math.round(value * 100)}%`;
  if (metric === "memory") return `${Math.round(value / MIB)} MiB`;
  const digits = value >= 100 ? Math.round(value) : Number(value.toPrecision(3));
  return metric === "p99" ? `${digits} ms` : String(value < 0.001 ? 0 : digits);
}
