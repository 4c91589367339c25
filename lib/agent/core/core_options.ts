import { DRAIN_GRACE_MS, MS, SECOND } from "../../base/mod.ts";

/** The time limits that a release sets for its processes. */
export interface ReleaseTimeouts {
  /** How long a process may take until it registers. */
  readonly startTimeoutMs: number;
  /** How long a draining process gives its calls. */
  readonly drainTimeoutMs: number;
  /** Whether `startTimeoutMs` also limits how long a client waits for all start attempts together. @default false */
  readonly boundsAllAttempts?: boolean;
}

/**
 * The limits of a release that sets none. A small board loads a large bundle in a few seconds; a process that has not
 * registered after 30 usually waits for something that will not come, such as a database at the top of a module.
 */
export const DEFAULT_TIMEOUTS: ReleaseTimeouts = { startTimeoutMs: 30 * SECOND, drainTimeoutMs: DRAIN_GRACE_MS };
/**
 * How long a new instance must be up before the instances that it replaces are stopped. Early errors, such as a port in
 * use, occur within this time. It adds to every restart.
 */
export const SETTLE_MS = 100 * MS;
/** The timeout for pinging a silent instance. An event loop that is blocked for longer serves no calls. */
export const PING_TIMEOUT_MS = 5 * SECOND;
/** An instance is degraded if two heartbeats in a row are later than this. */
export const EVENT_LOOP_LAG_MS_MAX = 1 * SECOND;
/**
 * An instance is degraded if a single heartbeat is later than this. It allows for hosts that pause a VM for a second or
 * two.
 */
export const SINGLE_LAG_MS_MAX = 4 * SECOND;

/** The timing options of a supervisor. The defaults suit one machine, from a small board up. */
export interface CoreOptions {
  /**
   * How often workers report. A smaller value finds a hang sooner and costs every idle worker and the agent more
   * wake-ups; a larger one leaves callers with a hung instance for longer (about 3.5 times this).
   * @default 5000
   */
  readonly heartbeatMs: number;
  /**
   * The maximum number of processes that start at once, over all services. Each start uses a core, so a higher limit
   * delays the first process and does not speed up the last. The agent passes the number of cores.
   * @default 8
   */
  readonly startingMax: number;
  /**
   * Overrides `SETTLE_MS`. `cell dev` sets 0, so that old code stops answering as soon as the new code is up.
   * @default SETTLE_MS
   */
  readonly settleMs: number;
}

/** The default `CoreOptions`. */
export const DEFAULTS: CoreOptions = {
  heartbeatMs: 5 * SECOND,
  startingMax: 8,
  settleMs: SETTLE_MS,
};
