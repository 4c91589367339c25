import { type FailedInstance, type InstanceId } from "./effect.ts";

/** The fields of a heartbeat that the core uses. */
export interface LoadReport {
  /** Calls being answered. */
  readonly inFlight: number;
  /** The number of calls since the process started. */
  readonly calls: number;
  readonly errors: number;
  readonly eventLoopLagMs: number;
}

/** The status of one instance. */
export interface InstanceView {
  readonly id: InstanceId;
  readonly release: number;
  /** The species (API version) that the process serves; empty until it has reported it. */
  readonly species: string;
  readonly pid: number | undefined;
  readonly state: "starting" | "up" | "degraded" | "draining" | "down" | "crash-looping";
  /** The reason for the state, such as the last failure. */
  readonly reason: string | undefined;
  /** The number of restarts. */
  readonly restarts: number;
  readonly upSince: number | undefined;
  /** The load from the last heartbeat, with the counts of any later ping. */
  readonly load: LoadReport | undefined;
}

/** The status of one service. */
export interface ServiceView {
  readonly state: "up" | "degraded" | "starting" | "idle" | "stopped" | "down";
  /** Instances of the active releases that answer calls. */
  readonly up: number;
  /** The desired instance count, over all active releases. */
  readonly wanted: number;
  /**
   * How many new instances of the last deploy or restart are up, and how many are wanted. These are the new release's
   * instances for a deploy, and the replacement processes for a restart.
   */
  readonly arrived: { readonly up: number; readonly wanted: number };
  /** The phase of the last swap or restart. */
  readonly phase: "starting" | "observing" | "draining" | "settled";
  /** The error for clients that wait for an instance or for the end of a change. */
  readonly failure: string | undefined;
  /** The instance that `failure` is about, if any. */
  readonly failedInstance?: FailedInstance | undefined;
  /** Whether a restart or a swap is in progress. */
  readonly isChanging: boolean;
  /** The downtime that the last change caused; undefined if there was none. */
  readonly downtimeMs: number | undefined;
}

/** The state of one service that the autoscaler reads. */
export interface ScalingView {
  /** How many instances of each active release are wanted. */
  readonly target: number;
  /** The maximum number of instances that can run together; Infinity unless a resource conflict has occurred. */
  readonly ceiling: number;
  readonly isChanging: boolean;
  readonly isCrashLooping: boolean;
  readonly serving: readonly {
    readonly number: number;
    readonly pid: number;
    readonly release: number;
    /** Whether a rolling restart will replace this instance. */
    readonly isStale: boolean;
    readonly upMs: number;
  }[];
}
