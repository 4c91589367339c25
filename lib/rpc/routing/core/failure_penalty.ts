import { SECOND } from "../../../base/mod.ts";
import type { Outcome } from "./tracked_instance.ts";

/** Each miss in a row doubles the penalty, up to so many times. */
const DOUBLINGS_MAX = 20;
/** One doubling is forgiven after this time: an instance that gets no calls cannot show that it has recovered. */
export const FORGIVEN_MS = 1 * SECOND;
/** An outcome's weight in the moving average of misses, and the time in which that halves by itself. */
const RATE_WEIGHT = 1 / 32;
const RATE_HALF_LIFE_MS = 5 * SECOND;
/** A rate of misses up to this adds nothing. Above it, an instance that misses every second call is about five times slower. */
const RATE_FREE = 0.05;
const RATE_SLOWNESS = 8;

/** Makes failures and refusals count as slowness, so that an instance that fails fast attracts no calls. */
export class FailurePenalty {
  #missesInARow = 0;
  #doublings = 0;
  #rate = 0;
  #agedAtMs: number | undefined;

  /** How many times slower the instance counts; 1 without misses. */
  get factor(): number {
    return 2 ** Math.ceil(this.#doublings) * (1 + RATE_SLOWNESS * Math.max(0, this.#rate - RATE_FREE));
  }

  /** Whether a call that is served would change nothing. */
  get isClear(): boolean {
    return this.#rate === 0 && this.#missesInARow === 0;
  }

  /**
   * Takes the outcome of a call. Rejected calls count half: most are the caller's fault, and then all instances have as many.
   * But an instance with wrong credentials rejects every call, and fast.
   */
  count(outcome: Outcome): void {
    const isMiss = outcome !== "served";
    this.#missesInARow = isMiss ? Math.min(this.#missesInARow + (outcome === "rejected" ? 0.5 : 1), DOUBLINGS_MAX) : 0;
    this.#doublings = Math.floor(this.#missesInARow);
    this.#rate += ((isMiss ? 1 : 0) - this.#rate) * RATE_WEIGHT;
    if (this.#rate < RATE_WEIGHT / 8) this.#rate = 0;
  }

  /** Lets time pass. */
  tick(nowMs: number): void {
    const passedMs = Math.max(0, nowMs - (this.#agedAtMs ?? nowMs));
    this.#agedAtMs = nowMs;
    this.#doublings = Math.max(0, this.#doublings - passedMs / FORGIVEN_MS);
    this.#rate *= 2 ** (-passedMs / RATE_HALF_LIFE_MS);
  }
}
