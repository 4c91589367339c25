import { SECOND } from "../../../base/mod.ts";

/**
 * How a call ended. "rejected": with an error that blames the call. "failed": with one that blames the instance. "refused":
 * the instance had no headroom. "withdrawn": the end says nothing of the instance, as when the caller cancels.
 */
export type Outcome = "served" | "rejected" | "failed" | "refused" | "withdrawn";

/** The maximum number of doublings. Each consecutive miss (a call that is not served) doubles the penalty. */
const DOUBLINGS_MAX = 20;
/**
 * An instance's failure penalty halves after this time, because an instance that gets no calls cannot show that it has
 * recovered.
 */
export const FORGIVEN_MS = 1 * SECOND;
/**
 * The weight of one call in the moving average of an instance's failure rate. The average also decays with the
 * half-life `RATE_HALF_LIFE_MS`.
 */
const RATE_WEIGHT = 1 / 32;
const RATE_HALF_LIFE_MS = 5 * SECOND;
/**
 * The rate of failed or refused calls up to which an instance gets no penalty. An instance that fails every second call
 * counts as about five times slower.
 */
const RATE_FREE = 0.05;
const RATE_SLOWNESS = 8;

/** Makes failures and refusals count as slowness, so that an instance that fails fast attracts no calls. */
export class FailurePenalty {
  #missesInARow = 0;
  #doublings = 0;
  #rate = 0;
  #agedAtMs: number | undefined;

  /** The factor by which the instance counts as slower; 1 if it has served all recent calls. */
  get factor(): number {
    return 2 ** Math.ceil(this.#doublings) * (1 + RATE_SLOWNESS * Math.max(0, this.#rate - RATE_FREE));
  }

  /** Whether there is no penalty state, so that a successful call need not be counted. */
  get isClear(): boolean {
    return this.#rate === 0 && this.#missesInARow === 0;
  }

  /**
   * Records a call's outcome. Rejected calls count half: most are the caller's fault and affect all instances equally,
   * but an instance with wrong credentials rejects every call quickly.
   */
  count(outcome: Outcome): void {
    const isMiss = outcome !== "served";
    this.#missesInARow = isMiss ? Math.min(this.#missesInARow + (outcome === "rejected" ? 0.5 : 1), DOUBLINGS_MAX) : 0;
    this.#doublings = Math.floor(this.#missesInARow);
    this.#rate += ((isMiss ? 1 : 0) - this.#rate) * RATE_WEIGHT;
    if (this.#rate < RATE_WEIGHT / 8) this.#rate = 0;
  }

  /** Decays the penalty by the time that has passed. */
  tick(nowMs: number): void {
    const passedMs = Math.max(0, nowMs - (this.#agedAtMs ?? nowMs));
    this.#agedAtMs = nowMs;
    this.#doublings = Math.max(0, this.#doublings - passedMs / FORGIVEN_MS);
    this.#rate *= 2 ** (-passedMs / RATE_HALF_LIFE_MS);
  }
}
