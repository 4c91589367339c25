import { MINUTE, SECOND } from "../../../base/mod.ts";

/** The interval between autoscaler decisions. A node publishes its demand at most once per interval. */
export const TICK_MS = 2 * SECOND;
/** The long window over which the autoscaler averages the load. Its mean ignores bursts. */
export const CALM_MS = 1 * MINUTE;
/** The short window over which the autoscaler averages the load. Its mean shows a burst after three ticks. */
export const ALARM_MS = 6 * SECOND;
/** The CPU time of a new process is ignored for this long, while it loads and compiles code. */
export const WARM_UP_MS = 5 * SECOND;
/** The period of the rate limit on scaling out. */
export const STEP_MS = 15 * SECOND;
/** At most half of the instances end within this time. */
export const HALVING_MS = 1 * MINUTE;
/** The maximum time that a new autoscaler waits for the other nodes' first demand records before it decides. */
export const LISTEN_MS = 20 * SECOND;
