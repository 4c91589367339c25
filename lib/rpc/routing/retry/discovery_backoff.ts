import { backoffMs, CellError, MS, SECOND } from "../../../base/mod.ts";
import { isBrokenFile } from "../errors/broken_service_source.ts";
import { isServiceNotFound } from "../errors/service_not_found.ts";

/** The longest wait before the second lookup; each further one may be twice as long... */
export const WAIT_FIRST_MS = 5 * MS;
/** ...up to this. */
export const WAIT_MS_MAX = 250 * MS;
/** With the waits above, a service may be away for about 15 s. */
export const LOOKUPS_MAX = 128;
/** A service that was there a moment ago and whose name nobody holds now may be coming back; longer than this it is not. */
export const VANISHED_MS_MAX = 2 * SECOND;
/** A change of a file is noticed within this, mostly at once: a caller that comes just after the correction gets its answer. */
export const CORRECTED_MS_MAX = 2 * SECOND;

/** What bounds the waiting of one call. */
export interface DiscoveryBackoffBounds {
  /** What is attempted, for errors: "calling hello.greet". */
  readonly what: string;
  /** How long the call has, which may depend on what is learned meanwhile; Infinity: only the number of lookups is bounded. */
  timeoutMs(): number;
  /** Whether this client has ever reached the service: only then can it be said to have vanished. */
  readonly wasReached: boolean;
}

/** Decides when a call looks again for a service that has no instance for it. Knows no clock: elapsed time comes in, waits go out. */
export class DiscoveryBackoff {
  #count = 1;

  constructor(private readonly bounds: DiscoveryBackoffBounds) {}

  /**
   * How long to wait before the next attempt, when the last one failed with `error` and the call began `elapsedMs` ago.
   * `random` is from 0 to below 1: callers that wait together do not return together. Throws what the caller gets when there shall be no further one.
   */
  nextWaitMs(error: CellError, elapsedMs: number, random: number): number {
    const { what, wasReached } = this.bounds;
    if (isServiceNotFound(error) && !(wasReached && elapsedMs < VANISHED_MS_MAX)) throw error;
    if (isBrokenFile(error) && elapsedMs >= CORRECTED_MS_MAX) throw error;
    if (this.#count === LOOKUPS_MAX) throw error;
    const timeoutMs = this.bounds.timeoutMs();
    const remainingMs = Math.max(0, timeoutMs - elapsedMs);
    if (remainingMs === 0) {
      throw new CellError(
        "DEADLINE_EXCEEDED",
        `${what}: no answer within ${Math.round(timeoutMs)} ms. ${error.message}`,
        {
          cause: error,
          data: { started: false },
        },
      );
    }
    return Math.min(backoffMs(this.#count++, WAIT_FIRST_MS, WAIT_MS_MAX) * random, remainingMs);
  }
}
