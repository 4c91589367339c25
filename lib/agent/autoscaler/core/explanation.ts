import type { Gauge } from "./cluster_demand.ts";

/** A change of the desired instance count. */
export interface Decision {
  /** The time of the decision, on the clock passed to `tick`. */
  readonly at: number;
  readonly from: number;
  readonly to: number;
  readonly reason: string;
}

/** One node's share of the desired instance count. */
export interface NodeShare {
  readonly node: string;
  readonly share: number;
  readonly serving: number;
  /**
   * The node's weight for new instances, from its free cores and memory (`Demand.weight`). Like `room`, it is undefined
   * until the node's first demand record arrives.
   */
  readonly weight: number | undefined;
  readonly room: number | undefined;
}

/** The autoscaler's state at the last tick, for display. */
export interface Explanation {
  readonly wanted: number;
  readonly gauges: readonly Gauge[];
  readonly shares: readonly NodeShare[];
  /** The reasons why the desired count differs from the count that the gauges need. */
  readonly notes: readonly string[];
  /** The recent decisions, oldest first. */
  readonly decisions: readonly Decision[];
}
