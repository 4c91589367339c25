import type { SwapMode } from "../../service/scaling_rules/mod.ts";
import type { ReleaseTimeouts } from "./core_options.ts";

/** The desired state of one service, as stored in `state.db`. */
export interface ServiceSpec {
  readonly name: string;
  /** How many instances of each active release `cell scale` asked for. */
  readonly replicas: number;
  /** The instance count that the active releases keep while a candidate with a different count is on trial. */
  readonly replicasBeforeTrial?: number | undefined;
  /** Idle instances above this many stop; never more than `replicas`. */
  readonly minReplicas: number;
  /** How long an instance above the minimum may be idle before it is stopped. */
  readonly idleMs: number;
  /** Whether the service is stopped. Only a candidate that was deployed after the stop may run. */
  readonly stopped: boolean;
  readonly swap: SwapMode;
  /** Whether the autoscaler sets the instance count. `replicas` is then only the initial count. */
  readonly isScaled?: boolean;
  /** Whether the service is one of Cell's roles, which others need and which so never queue. @default false */
  readonly isRole?: boolean;
  /** The releases, in ascending order of their numbers. */
  readonly releases: readonly ReleaseSpec[];
}

/** The autoscaler's advice for a service. */
export interface ScalingAdvice {
  /** The desired instance count of each active release. */
  readonly count: number;
  /** The number of instances to keep even if they are idle. */
  readonly least: number;
  /** The latency of each instance, by instance number. The slowest is stopped first. */
  readonly latenciesMs: ReadonlyMap<number, number>;
}

/** One version of a service's code. */
export interface ReleaseSpec {
  readonly number: number;
  readonly role: "active" | "candidate";
  /**
   * Whether the release only serves callers of an earlier API version (an old species) of a service. Its instances
   * are left out of the service's instance count. @default false
   */
  readonly isOld?: boolean;
  /**
   * Whether all instances of the release stop after `idleMs` without calls, regardless of the minimum. @default false
   */
  readonly maySleep?: boolean;
  /**
   * For a candidate, the numbers of the active releases that keep running after its promotion. It replaces the others.
   */
  readonly beside: readonly number[];
  /** How long a candidate runs side by side with the releases that it replaces before they are stopped. */
  readonly observeMs: number;
  /**
   * Set while a `before_release` command keeps the release's instances from starting. With `failure`, they will never
   * start.
   */
  readonly blocked?: { readonly failure?: string } | undefined;
  /** @default DEFAULT_TIMEOUTS */
  readonly timeouts?: ReleaseTimeouts;
}
