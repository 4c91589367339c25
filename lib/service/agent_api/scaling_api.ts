/** The methods of the service `nucleus` that scale services by their load. */
import type { ScalingRules } from "../scaling_rules/mod.ts";

/** The agent's request that an instance report its load every second while it is busy. */
export interface Sampling {
  /** The name of the custom metric's method, whose result each report includes. */
  metric: string | null;
}

/** One report of an instance: means over the time since its last report. */
export interface LoadSample {
  spanMs: number;
  /** The CPU use, in cores. */
  cpu: number;
  inFlight: number;
  /** Calls a second. */
  rps: number;
  /** Private memory in bytes. */
  memory: number;
  /** The result of the metric's method, or the reason why there is none. Null without a metric. */
  custom: number | string | null;
  /**
   * The latency histogram of completed non-streaming calls: each bucket's upper bound in microseconds, and its count.
   */
  latencies: [number, number][];
}

/**
 * The calls that an instance has ended since its last report, by the id of the node that they came from; "" is its own node. A node
 * with 0 has only calls in flight. Events and health checks do not count.
 */
export type CallsByNode = [string, number][];

/** New bounds and rules for a service. Missing bounds stay as they are; the targets are replaced together. */
export interface ScalingChange {
  minReplicas?: number;
  maxReplicas?: number;
  rules: ScalingRules;
}

/** The measured value and the target of one autoscaling metric. */
export interface ScalingGauge {
  metric: "cpu" | "inFlight" | "rps" | "memory" | "custom" | "p99";
  /** The mean per instance, in cores, calls, calls per second, bytes or the method's unit. For "p99", milliseconds. */
  measured: number;
  target: number;
  /**
   * The number of instances that this metric calls for: its sum over all instances, divided by the target. 0 for "p99".
   */
  instances: number;
  /** The display text, such as "cpu 83% of 50%". */
  text: string;
}

/** One node's share of the desired instance count. */
export interface ScalingShare {
  node: string;
  share: number;
  serving: number;
  /**
   * The node's weight when instances are distributed: its free cores or its free GiB of memory, whichever is less. Null
   * before the node has reported.
   */
  weight: number | null;
  /** The number of additional instances that fit into the node's memory; null before the node has reported. */
  room: number | null;
}

/** A change of the desired instance count. */
export interface ScalingDecision {
  at: Date;
  from: number;
  to: number;
  reason: string;
}

/** The number of a service's instances, and the reasons for it. */
export interface ScalingReport {
  service: string;
  /** "auto": the load decides. "fixed": `scale` has set the number. "manual": the service has no target. */
  mode: "auto" | "fixed" | "manual";
  /** Whether the report's counts cover the whole cluster, because other nodes may run the service. */
  isKept: boolean;
  /** The minimum instance count at this time of day. */
  min: number;
  max: number;
  /** The minimum outside the times of `rules.minReplicasAt`. */
  baseMin: number;
  cooldownMs: number;
  rules: ScalingRules;
  wanted: number;
  gauges: ScalingGauge[];
  shares: ScalingShare[];
  /** The reasons why the desired instance count differs from the count that the metrics in `gauges` call for. */
  notes: string[];
  /** The last ten decisions since this agent started, oldest first. */
  decisions: ScalingDecision[];
}

/** The agent's autoscaling methods. */
export interface ScalingApi {
  /** The number of a service's instances, and the reasons for it. Throws NOT_FOUND with near names. */
  scaling(service: string): Promise<ScalingReport>; // @remote @idempotent
  /**
   * Turns autoscaling back on after `scale`, with new bounds and rules if `change` is given. Throws FAILED_PRECONDITION
   * for a service without a target, and INVALID_ARGUMENT for invalid rules.
   */
  scaleByLoad(service: string, change?: ScalingChange): Promise<void>; // @remote @idempotent
  /** Receives a load sample from a worker of an autoscaled service. `instance` is SERVICE@NUMBER. */
  reportLoad(instance: string, pid: number, sample: LoadSample): Promise<void>; // @process
  /** Receives a worker's call counts by node. It follows each `reportLoad` that covers calls. */
  reportCallers(service: string, callers: CallsByNode): Promise<void>; // @process
  /** Whether a worker may keep serving its calls past the drain timeout. True if it is only being scaled in. */
  mayFinish(instance: string, pid: number): Promise<boolean>; // @process
}
