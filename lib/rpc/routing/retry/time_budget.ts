import { MINUTE } from "../../../base/mod.ts";
import { DEFAULT_TIMEOUT_MS } from "../../call_conventions/mod.ts";
import type { Method } from "../../../schema/mod.ts";

/**
 * A call without a deadline, such as an HTTP request, looks for an instance and connects for no longer than this, over
 * all attempts. It outlasts the default `start_timeout`, after which the agent starts the earlier release again.
 */
export const DISCOVERY_MS_MAX: number = 1 * MINUTE;

/** The options of a `TimeBudget`. */
export interface TimeBudgetOptions {
  /** The timeout from the call's or the client's options, if any. */
  readonly givenMs: number | undefined;
  /** Whether the call is known to be a stream before its method's schema is. */
  readonly isStream?: boolean | undefined;
}

/**
 * The total time of a call, for discovery, connecting, waiting and the answer. It is the caller's timeout, or else the
 * method's, or else 30 s. A streaming call has no limit by default, but its time for discovery is still limited. The
 * caller supplies the elapsed time.
 *
 * The deadline of a parent call is not included, because it stops applying once the parent call is answered.
 */
export class TimeBudget {
  /** Whether the call has no deadline for its answer. */
  #isEndless = false;
  #isLearned = false;
  #limitMs: number;
  /** The time spent in attempts, as opposed to discovery. */
  #attemptsMs = 0;

  constructor(private readonly options: TimeBudgetOptions) {
    this.#limitMs = options.givenMs ?? (options.isStream ? DISCOVERY_MS_MAX : DEFAULT_TIMEOUT_MS);
  }

  /** Whether the timeout depends on the method's schema, which is not known yet. */
  get isUnknown(): boolean {
    return this.options.givenMs === undefined && !this.#isLearned;
  }

  /** The total timeout, for error messages. */
  get limitMs(): number {
    return this.#limitMs;
  }

  /** Applies the method's timeout once its schema is known. */
  learn({ timeoutMs, resultStream, params }: Pick<Method, "timeoutMs" | "resultStream" | "params">): void {
    if (!this.isUnknown) return;
    this.#isLearned = true;
    const hasStreams = resultStream === true || params.some(({ stream }) => stream === true);
    this.#isEndless = timeoutMs === undefined && hasStreams;
    this.#limitMs = timeoutMs ?? (hasStreams ? DISCOVERY_MS_MAX : DEFAULT_TIMEOUT_MS);
  }

  /** Records the duration of an attempt. */
  spend(attemptMs: number): void {
    this.#attemptsMs += attemptMs;
  }

  /**
   * Returns the part of `elapsedMs` that counts against the limit. For a call without a deadline, that excludes its
   * attempts.
   */
  countedMs(elapsedMs: number): number {
    return this.#isEndless ? elapsedMs - this.#attemptsMs : elapsedMs;
  }

  /** Returns the time left for finding and connecting to an instance. */
  remainingMs(elapsedMs: number): number {
    return Math.max(0, this.#limitMs - this.countedMs(elapsedMs));
  }

  /** Returns the timeout for the next attempt; undefined if there is none, or if the method's own applies. */
  attemptMs(elapsedMs: number): number | undefined {
    const remainingMs = this.remainingMs(elapsedMs);
    return this.#isEndless || this.isUnknown || remainingMs === Infinity ? undefined : remainingMs;
  }
}
