/** The times that follow from the length of an `exactly-one` service's lease. The agent and the worker share them. */
import { MS, SECOND } from "./unit_constants.ts";

/** The prefix of all keys that agents write in the store: their leases, and their records of data and schedules. */
export const AGENT_KEY_PREFIX = "cell/exactly-one/";
/** The longest lease. A service gets it unless a copy of its data could take over. */
export const LEASE_MS: number = 15 * SECOND;
/** The shortest lease, which data on a steady machine gets. The worker of a shorter one would not outlast an election in the store. */
export const LEASE_MS_MIN: number = 5 * SECOND;

/** The times of one lease. A name with "before" counts back from the end of the worker's permit. */
export interface LeaseTiming {
  /** The interval between renewals. */
  readonly renewMs: number;
  /** The agent drains the worker, and starts no other. */
  readonly drainBeforeMs: number;
  /** The worker drains by itself, in case its agent does not run. */
  readonly ownDrainBeforeMs: number;
  /** The service's program gets its `stop_signal`. An idle connection would otherwise block the drain until the kill. */
  readonly lastChanceBeforeMs: number;
  /** The worker kills its process group. The kernel timer would kill only the worker, not its children. */
  readonly killBeforeMs: number;
  /** How often the worker reads its permit. */
  readonly pollMs: number;
  /**
   * How long an endless permit lasts after each read for a process that does not acknowledge it: a `cell exec`, or a
   * worker on macOS. The agent cannot wait for such a process to set its timer, so this is shorter than the lease.
   */
  readonly unacknowledgedMs: number;
}

/**
 * Returns the times of a lease. A worker outlasts a stall of its permit minus `drainBeforeMs` and `renewMs`: 2.5 s with
 * the shortest lease, and 6 s with the longest.
 */
export function leaseTiming(leaseMs: number = LEASE_MS): LeaseTiming {
  const share = (leaseMs - LEASE_MS_MIN) / (LEASE_MS - LEASE_MS_MIN);
  const between = (shortestMs: number, longestMs: number): number =>
    Math.round(shortestMs + share * (longestMs - shortestMs));
  const pollMs = between(125 * MS, 250 * MS);
  return {
    renewMs: between(500 * MS, 2 * SECOND),
    drainBeforeMs: between(1 * SECOND, 4 * SECOND),
    ownDrainBeforeMs: between(750 * MS, 3 * SECOND),
    lastChanceBeforeMs: between(625 * MS, 2500 * MS),
    killBeforeMs: 2 * pollMs,
    pollMs,
    unacknowledgedMs: between(3 * SECOND, 10 * SECOND),
  };
}
