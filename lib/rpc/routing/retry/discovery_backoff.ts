import { backoffMs, type CellError, formatExactDuration, MS, notStartedError, SECOND } from "../../../base/mod.ts";
import { isBrokenFile } from "../errors/broken_service_source.ts";
import { isServiceNotFound } from "../errors/service_not_found.ts";

/**
 * The longest wait before a call looks again for a service that has no usable instance. The limit doubles with each
 * further lookup.
 */
export const WAIT_FIRST_MS = 5 * MS;
/** The longest wait between two lookups of a service that has no usable instance. */
export const WAIT_MS_MAX = 250 * MS;
/** The maximum number of lookups for one call. With the waits above, they cover an outage of about 15 s. */
export const LOOKUPS_MAX = 128;
/** How long a call waits for a previously reached service that is no longer found, in case it is restarting. */
export const VANISHED_MS_MAX = 2 * SECOND;
/**
 * How long a call waits for a service with a broken source file. A fix is detected within this time, so a call made
 * right after the fix succeeds.
 */
export const CORRECTED_MS_MAX = 2 * SECOND;

/** The limits on how long one call waits for an instance. */
export interface DiscoveryBackoffBounds {
  /** The attempted action, for errors: "calling hello.greet". */
  readonly what: string;
  /**
   * Returns the call's timeout, which can change once its method is known. With Infinity, only the number of lookups is
   * limited.
   */
  timeoutMs(): number;
  /** Whether this client has ever reached the service. Only then does it wait for a missing service to return. */
  readonly wasReached: boolean;
}

/**
 * The back-off between a call's lookups of a service that has no usable instance. The caller supplies the elapsed time.
 */
export class DiscoveryBackoff {
  #count = 1;

  constructor(private readonly bounds: DiscoveryBackoffBounds) {}

  /**
   * Returns the delay before the next lookup, after the last failed with `error` and `elapsedMs` into the call.
   * `random`, in [0, 1), supplies the jitter. Throws the call's final error if it should not try again.
   */
  nextWaitMs(error: CellError, elapsedMs: number, random: number): number {
    const { what, wasReached } = this.bounds;
    if (isServiceNotFound(error) && !(wasReached && elapsedMs < VANISHED_MS_MAX)) throw error;
    if (isBrokenFile(error) && elapsedMs >= CORRECTED_MS_MAX) throw error;
    if (this.#count === LOOKUPS_MAX) throw error;
    const timeoutMs = this.bounds.timeoutMs();
    const remainingMs = Math.max(0, timeoutMs - elapsedMs);
    if (remainingMs === 0) {
      throw notStartedError(
        "DEADLINE_EXCEEDED",
        `${what}: no answer within ${formatExactDuration(timeoutMs)}. ${error.message}`,
        { cause: error },
      );
    }
    return Math.min(backoffMs(this.#count++, WAIT_FIRST_MS, WAIT_MS_MAX) * random, remainingMs);
  }
}
