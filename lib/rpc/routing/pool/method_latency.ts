import { SECOND } from "../../../base/mod.ts";
import { LatencyHistogram } from "../../stats/mod.ts";

/** The recent latencies are those of a generation of at least so many samples... */
export const SAMPLES_MIN = 20;
/** ...which ends after this many, or after this time. */
const GENERATION = { samples: 1_000, ms: 5 * SECOND };
/**
 * After a call has missed its deadline, calls whose deadline is too short are held back for this long. Then one is tried again.
 */
export const DEADLINE_CHECK_MS = 1 * SECOND;

/** How long one caller's calls of one method take, on all instances together. */
export class MethodLatency {
  /** Since the client was made. */
  readonly all = new LatencyHistogram();
  /** Of the recent calls; Infinity while there are too few. */
  p95Ms = Infinity;
  /** Of the recent calls; 0 while there are too few. */
  fastestMs = 0;
  /** When a call last missed its deadline. */
  missedAtMs = -Infinity;
  #recent = new LatencyHistogram();
  #recentFastestMs = Infinity;
  #samples = 0;
  #beganAtMs = -Infinity;

  /** A call that stands for `calls` calls has succeeded. */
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

  /** Whether a call with so much time cannot be answered: no recent call was that fast, and one has just been too late. */
  cannotFinishIn(leftMs: number, nowMs: number): boolean {
    return leftMs < this.fastestMs && nowMs - this.missedAtMs < DEADLINE_CHECK_MS;
  }
}
