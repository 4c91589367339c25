/** The scaling policies of the services on this role's node, and of the cluster's services. */

/** The bounds and targets of a service. Each target is per instance. */
export interface ScalingPolicy {
  /** The name of the service. */
  cell_name: string;
  /** The minimum instance count. With 0, an idle service sleeps. */
  min_instances?: number;
  /** The maximum instance count: in the whole cluster, or on this node for a node's own service. */
  max_instances?: number;
  /** The CPU target in percent of one core: 70.0 is 70 %. */
  target_cpu?: number;
  /** The memory target in MiB of private memory. */
  target_memory_mb?: number;
  /** The target for the 99th percentile of the latency. */
  target_latency_ms?: number;
  /** The target for concurrent calls. */
  target_in_flight?: number;
  /** The target for calls per second. */
  target_rps?: number;
  /** The name of an exported method `() => number` that returns a custom metric. `target_metric` is its target. */
  metric?: string;
  target_metric?: number;
  /** Demand has to stay low for this long before instances end. */
  cooldown_secs?: number;
}

/** A change of the desired instance count. */
export interface Decision {
  at: Date;
  from: number;
  to: number;
  reason: string;
}

/** The number of a service's instances, and the reasons for it. */
export interface Status {
  cell_name: string;
  /** "auto": the load decides. "fixed": `cell scale` has set the number. "manual": the service has no target. */
  mode: "auto" | "fixed" | "manual";
  wanted: number;
  /** Each metric with its target, such as "cpu 83% of 50%". */
  measured: string[];
  /** Instances by the name of their node. */
  shares: { [node: string]: number };
  notes: string[];
  /** The last ten decisions, oldest first. */
  decisions: Decision[];
}

/**
 * Turns on autoscaling for a deployed service, and returns its whole policy. The given targets replace all previous
 * targets; other missing fields stay unchanged. Throws NOT_FOUND, or INVALID_ARGUMENT with the name of the field.
 */
export declare function registerPolicy(policy: ScalingPolicy): Promise<ScalingPolicy>;

/** The policy of a service, from `cell.toml` or `registerPolicy`. Throws NOT_FOUND. */
export declare function policy(cell_name: string): Promise<ScalingPolicy>;

/** The same as `cell scale --why`. Throws NOT_FOUND. */
export declare function status(cell_name: string): Promise<Status>;
