import { MINUTE } from "../../base/mod.ts";

/**
 * The smallest clock change that counts as a jump. Smaller changes come from late timers and gradual clock corrections.
 */
export const JUMP_MS_MIN = 1 * MINUTE;

/**
 * Detects jumps of the wall clock, after the machine slept or its clock was set. Timers do not notice these, so a
 * certificate may have expired, or not be valid yet, before its renewal timer fires.
 */
export class ClockJumpDetector {
  #offsetMs = offset();

  /** By how much the time of day has jumped since the last check: 0 when it has not. */
  check(): number {
    const offsetMs = offset();
    const jumpMs = offsetMs - this.#offsetMs;
    this.#offsetMs = offsetMs;
    return Math.abs(jumpMs) < JUMP_MS_MIN ? 0 : jumpMs;
  }
}

/** Returns the wall clock minus the monotonic clock, which never goes back and may stop while the machine sleeps. */
function offset(): number {
  return Date.now() - performance.now();
}
