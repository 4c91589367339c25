import { SECOND } from "../../../base/mod.ts";

/** The fraction of a caller's calls that retries and hedges may add. */
export const RETRY_SHARE = 0.2;
/** The rate of retries that is always allowed, so that a caller with few calls can also retry. */
export const RETRIES_PER_SECOND_MIN = 10;
/** The capacity of the bucket. A larger one allows a longer burst of retries when a healthy service begins to fail. */
export const RETRY_TOKENS_MAX = 100;

/**
 * The accounting period of the retry budget. Each period earns the larger of `RETRY_SHARE` of its calls and the minimum
 * rate. Comparing them call by call would let both add tokens.
 */
const PERIOD_MS = 10 * SECOND;

/** The token bucket that one caller's retries and hedges for one service share. Calls fill it, and so does time. */
export class RetryBudget {
  /** The tokens when the period began, less those taken since. */
  #tokens: number = RETRIES_PER_SECOND_MIN;
  /**
   * The caller's total call count when the current period began. It starts above zero, because the initial tokens are
   * borrowed from the first calls.
   */
  #calls = RETRIES_PER_SECOND_MIN / RETRY_SHARE;
  #beganAtMs: number | undefined;

  /** Takes a token if one is left. `calls` is how many first attempts the caller has made so far. */
  take(calls: number, nowMs: number): boolean {
    const passedMs = nowMs - (this.#beganAtMs ??= nowMs);
    let earned = Math.max(0, (calls - this.#calls) * RETRY_SHARE, passedMs * RETRIES_PER_SECOND_MIN / SECOND);
    if (this.#tokens + earned >= RETRY_TOKENS_MAX || Math.abs(passedMs) >= PERIOD_MS) {
      this.#tokens = Math.min(RETRY_TOKENS_MAX, this.#tokens + earned);
      earned = 0;
      this.#calls = calls;
      this.#beganAtMs = nowMs;
    }
    if (this.#tokens + earned < 1) return false;
    this.#tokens--;
    return true;
  }
}
