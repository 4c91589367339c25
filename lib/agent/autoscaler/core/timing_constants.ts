import { MINUTE, SECOND } from "../../../base/mod.ts";

/** A node decides this often, and publishes its demand no more often. */
export const TICK_MS = 2 * SECOND;
/** The long window. Its mean ignores bursts. */
export const CALM_MS = 1 * MINUTE;
/** The short window. Its mean shows a burst after three ticks. */
export const ALARM_MS = 6 * SECOND;
/** A new process loads and compiles code: its CPU time is no demand yet. */
export const WARM_UP_MS = 5 * SECOND;
/** Growth is limited per step of this length. */
export const STEP_MS = 15 * SECOND;
/** At most half of the instances end within this time. */
export const HALVING_MS = 1 * MINUTE;
/** A node that begins to scale a service waits this long at most for the first records of the others. */
export const LISTEN_MS = 20 * SECOND;
