import { SECOND } from "../../../base/mod.ts";
import { LatencyHistogram } from "../../stats/mod.ts";

/**
 * The minimum number of latency samples in one batch (a generation). `p95Ms` and `fastestMs` are recomputed from each
 * finished batch.
 */
export const SAMPLES_MIN = 20;
/** A generation of samples ends after this many samples or this much time. */
const GENERATION = { samples: 1_000, ms: 5 * SECOND };
/** After a call has missed its deadline, calls with too short a deadline fail without being sent for this long. */
export const DEADLINE_CHECK_MS = 1 * SECOND;

/** How long one caller's calls of one method take, on all instances together. */
export class MethodLatency {
  /** The latencies of successful calls since the client was created. */
  readonly all = new LatencyHistogram();
  /** The 95th percentile of the recent calls; Infinity while there are too few. */
  p95Ms = Infinity;
  /** The latency of the fastest recent call; 0 while there are too few. */
  fastestMs = 0;
  /** When a call last missed its deadline. */
  missedAtMs = -Infinity;
  #recent = new LatencyHistogram();
  #recentFastestMs = Infinity;
  #samples = 0;
  #beganAtMs = -Infinity;

  /** Records the latency of a successful call that was sampled to represent `calls` calls. */
  add(tookMs: number, calls: number, nowMs: number): void {
    this.all.record(tookMs * 1000, calls);
    this.#recent.record(tookMs * 1000, calls);
    this.#recentFastestMs = Math.min(this.#recentFastestMs, tookMs);
    this.fastestMs = Math.min(this.fastestMs, tookMs);
    const isOver = ++this.#samples >= GENERATION.samples || nowMs - this.#beganAtMs >= GENERATION.ms;
    if (!isOver || this.#samples < SAMPLES_MIN) return;
    this.p95Ms = this.#recent.percentileMicros(0.95) / 1000;
    this.fastestMs = this.#recentFastestMs;
    this.#recent = new LatencyHistogram();
    this.#recentFastestMs = Infinity;
    this.#samples = 0;
    this.#beganAtMs = nowMs;
  }

  /**
   * Whether a call with `leftMs` left is bound to time out: no recent call was that fast, and one has just missed its
   * deadline.
   */
  cannotFinishIn(leftMs: number, nowMs: number): boolean {
    return leftMs < this.fastestMs && nowMs - this.missedAtMs < DEADLINE_CHECK_MS;
  }
}
