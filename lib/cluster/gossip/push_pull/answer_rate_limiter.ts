import { KeyedBuckets, TokenBucket } from "../../../base/mod.ts";
import type { NodeId } from "../../../net/identity/mod.ts";

/** The rate limit and burst size for answering gossip state exchanges. Each may cost many signature checks. */
export const ANSWERS_PER_SECOND_MAX = 50;
export const ANSWERS_BURST_MAX = 200;
/**
 * The rate limit and burst size for answering one caller's state exchanges. They are a fraction of the total limit, and
 * the burst covers all rounds of one exchange.
 */
export const CALLER_ANSWERS_PER_SECOND_MAX = 10;
export const CALLER_ANSWERS_BURST_MAX = 64;
/** The maximum number of callers tracked. The least recently heard caller is evicted, which resets its quota. */
export const ANSWERED_CALLERS_MAX = 1024;

/** Rate-limits answers to exchanges, both in total and per caller, so that one caller cannot use up the total. */
export class AnswerRateLimiter {
  readonly #all: TokenBucket;
  readonly #callers = new KeyedBuckets(CALLER_ANSWERS_PER_SECOND_MAX, CALLER_ANSWERS_BURST_MAX, ANSWERED_CALLERS_MAX);

  constructor(nowMs: number) {
    this.#all = new TokenBucket(ANSWERS_PER_SECOND_MAX, ANSWERS_BURST_MAX, nowMs);
  }

  /** How many callers are remembered. */
  get size(): number {
    return this.#callers.size;
  }

  /**
   * Consumes one answer from the caller's quota. Returns undefined if it is allowed, or else the per-second limit that
   * was exceeded.
   */
  take(caller: NodeId, nowMs: number): number | undefined {
    // Check the caller's limit first, so that a rejected request does not use the shared quota.
    if (!this.#callers.of(caller, nowMs).take(nowMs)) return CALLER_ANSWERS_PER_SECOND_MAX;
    return this.#all.take(nowMs) ? undefined : ANSWERS_PER_SECOND_MAX;
  }
}
