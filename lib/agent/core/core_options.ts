import { MS, SECOND } from "../../base/mod.ts";

/** The time limits that a release sets for its processes. */
export interface ReleaseTimeouts {
  /** How long a process may take until it registers. */
  readonly startTimeoutMs: number;
  /** How long a draining process gives its calls. */
  readonly drainTimeoutMs: number;
  /** Whether `startTimeoutMs` also bounds all attempts together, for those who wait. @default false */
  readonly boundsAllAttempts?: boolean;
}

/**
 * The limits of a release that sets none. A small board loads a large bundle in a few seconds; a process that has not
 * registered after 30 usually waits for something that will not come, such as a database at the top of a module.
 */
export const DEFAULT_TIMEOUTS: ReleaseTimeouts = { startTimeoutMs: 30 * SECOND, drainTimeoutMs: 8 * SECOND };
/**
 * How long an instance has to be up before others go for it. An error that its code causes a moment after its start,
 * such as a port that is taken, comes within this time; every restart takes longer by it.
 */
export const SETTLE_MS = 100 * MS;
/**
 * How long a ping of a silent instance may take, when nobody says earlier that it failed. An event loop that is busy
 * for longer serves nobody.
 */
export const PING_TIMEOUT_MS = 5 * SECOND;
/** A worker ends by itself after its `drainTimeoutMs`. One that runs for this much longer hangs, and is killed. */
export const EXIT_MS_MAX = 4 * SECOND;
/** An instance is degraded if two heartbeats in a row are later than this. */
export const EVENT_LOOP_LAG_MS_MAX = 1 * SECOND;
/** The limit for a single heartbeat. It is higher, because hosts pause their virtual machines for a second or two. */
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
   * How many processes may be starting at once, over all services. Starting costs a core each: more at once come up no
   * sooner in sum, and the first of them later.
   * @default 8
   */
  readonly startingMax: number;
  /** `cell dev` sets 0, so that old code stops answering as soon as the new code is up. @default SETTLE_MS */
  readonly settleMs: number;
}

/** What holds unless told otherwise. */
export const DEFAULTS: CoreOptions = {
  heartbeatMs: 5 * SECOND,
  startingMax: 8,
  settleMs: SETTLE_MS,
};
