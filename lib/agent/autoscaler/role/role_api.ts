/** The scaling policies of the services on this role's node, and of the services that the cluster keeps. */

/** The bounds and targets of a service. Each target is per instance. */
export interface ScalingPolicy {
  /** The service. */
  cell_name: string;
  /** 0 lets it sleep. */
  min_instances?: number;
  /** The whole cluster's for a kept service, else the node's. */
  max_instances?: number;
  /** Percent of one core: 70.0 is 70 %. */
  target_cpu?: number;
  /** MiB of private memory. */
  target_memory_mb?: number;
  /** Of the 99th percentile. */
  target_latency_ms?: number;
  /** Calls at once. */
  target_in_flight?: number;
  /** Calls a second. */
  target_rps?: number;
  /** An exported method `() => number`, and its target. */
  metric?: string;
  target_metric?: number;
  /** Demand has to stay low for this long before instances end. */
  cooldown_secs?: number;
}

/** One change of the number. */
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
  /** Such as "cpu 83% of 50%". */
  measured: string[];
  /** Instances by the name of their node. */
  shares: { [node: string]: number };
  notes: string[];
  /** The last ten, the oldest first. */
  decisions: Decision[];
}

/**
 * Lets the load decide the number of a deployed service, and returns its whole policy. The targets that are given replace all
 * targets; other missing fields stay as they are. Throws NOT_FOUND, and INVALID_ARGUMENT with the field.
 */
export declare function registerPolicy(policy: ScalingPolicy): Promise<ScalingPolicy>;

/** The policy of a service, from `cell.toml` or `registerPolicy`. Throws NOT_FOUND. */
export declare function policy(cell_name: string): Promise<ScalingPolicy>;

/** The same as `cell scale --why`. Throws NOT_FOUND. */
export declare function status(cell_name: string): Promise<Status>;
