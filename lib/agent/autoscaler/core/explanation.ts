import type { Gauge } from "./cluster_demand.ts";

/** One change of the number. */
export interface Decision {
  /** On the clock of `tick`. */
  readonly at: number;
  readonly from: number;
  readonly to: number;
  readonly reason: string;
}

/** One node's part of the number. */
export interface NodeShare {
  readonly node: string;
  readonly share: number;
  readonly serving: number;
  /** Both undefined before the node's first record. */
  readonly weight: number | undefined;
  readonly room: number | undefined;
}

/** The state of the last tick, for people. */
export interface Explanation {
  readonly wanted: number;
  readonly gauges: readonly Gauge[];
  readonly shares: readonly NodeShare[];
  /** The reasons why the number differs from what the gauges ask for. */
  readonly notes: readonly string[];
  /** The oldest first. */
  readonly decisions: readonly Decision[];
}
