import { MINUTE, MS, SECOND } from "../../base/mod.ts";

/** Latency is judged over windows of at least this time, so many calls, and one latency. */
export const WINDOW = { ms: 100 * MS, calls: 10 };
/** Latency up to `times` that at rest, plus `plusMs`, is no overload. */
const TOLERANCE = { times: 2, plusMs: 5 * MS };
/** A window halves the limit at most. */
const GRADIENT_MIN = 0.5;
/** Fewer calls at once are never limited at first. */
export const ENGAGED_FROM = 32;
/** A limit is set after so many slow windows in a row... */
const SLOW_WINDOWS = 3;
/** ...and lifted after so many in which it was not reached. */
const ROOMY_WINDOWS = 20;
/** A limit is futile when, in so many windows in a row, less than this share of the calls of before get done. */
const FUTILE = { windows: 2, share: 0.7 };
/** After a futile limit there is none for a while, and for twice as long after each further one. */
const PAUSE_MS = { first: 10 * SECOND, max: 5 * MINUTE };

/**
 * How many calls of a method may run at once, found from their latency (the "gradient" of Netflix's concurrency-limits).
 * When latency rises above that at rest, calls queue somewhere behind the handler. The limit then shrinks by the ratio of the
 * two, and grows by its square root in every window.
 *
 * Latency also rises for other reasons: long polls, other arguments. So there is no limit until latency has risen, and a
 * limit that costs throughput is lifted. Knows no clock.
 */
export class ConcurrencyLimit {
  limit = Infinity;
  private restMs = Infinity;
  /** Calls a millisecond when the limit was set. */
  private rateBefore = 0;
  private pausedUntil = -Infinity;
  private pauseMs = PAUSE_MS.first;
  private lastMeanMs = 0;
  /** Windows in a row that speak for a change: slow or roomy ones, and futile ones. */
  private strikes = 0;
  private futileWindows = 0;
  private beganAt = NaN;
  private calls = 0;
  private totalMs = 0;
  private peak = 0;

  /** A call has ended after `tookMs`; `running` includes it. */
  measure(tookMs: number, running: number, now: number): void {
    if (this.calls++ === 0 && !(now - this.beganAt < SECOND)) this.beganAt = now - tookMs;
    this.totalMs += tookMs;
    if (running > this.peak) this.peak = running;
    const elapsedMs = now - this.beganAt;
    if (elapsedMs < WINDOW.ms || this.calls < WINDOW.calls) return;
    const meanMs = this.totalMs / this.calls;
    if (elapsedMs < meanMs) return;
    this.lastMeanMs = meanMs;
    if (this.limit === Infinity) this.watch(meanMs, this.calls / elapsedMs, now);
    else this.adjust(meanMs, this.calls / elapsedMs, running, now);
    this.beganAt = now;
    this.calls = this.totalMs = this.peak = 0;
  }

  /** Calls have waited for the limit all the while that `calls` others ended in `elapsedMs`. Lifts a limit that is futile. */
  review(calls: number, elapsedMs: number, now: number): void {
    if (this.limit !== Infinity && calls / elapsedMs < FUTILE.share * this.rateBefore) this.giveUp(now);
  }

  /** The latency was no queue's doing: it is the method's own from now on. */
  private giveUp(now: number): void {
    this.restMs = this.lastMeanMs;
    this.pausedUntil = now + this.pauseMs;
    this.pauseMs = Math.min(2 * this.pauseMs, PAUSE_MS.max);
    this.lift();
  }

  private lift(): void {
    this.limit = Infinity;
    this.strikes = this.futileWindows = 0;
  }

  private watch(meanMs: number, rate: number, now: number): void {
    const isLight = this.peak < ENGAGED_FROM;
    this.restMs = Math.min(meanMs, isLight ? this.restMs * 1.02 : this.restMs);
    const gradient = this.gradient(meanMs);
    this.strikes = gradient < 1 && !isLight && now >= this.pausedUntil ? this.strikes + 1 : 0;
    if (this.strikes < SLOW_WINDOWS) return;
    this.limit = this.peak * gradient;
    this.rateBefore = rate;
    this.strikes = 0;
  }

  private adjust(meanMs: number, rate: number, running: number, now: number): void {
    // Calls that were let in under a higher limit are still ending.
    if (running > Math.ceil(this.limit)) return;
    this.restMs = Math.min(meanMs, this.restMs);
    const isReached = this.peak >= this.limit;
    this.strikes = isReached ? 0 : this.strikes + 1;
    this.futileWindows = running >= this.limit && rate < FUTILE.share * this.rateBefore ? this.futileWindows + 1 : 0;
    if (this.futileWindows >= FUTILE.windows) this.giveUp(now);
    else if (this.strikes >= ROOMY_WINDOWS) this.lift();
    else if (isReached) this.limit = this.limit * this.gradient(meanMs) + Math.sqrt(this.limit);
  }

  private gradient(meanMs: number): number {
    return Math.max(GRADIENT_MIN, Math.min(1, (TOLERANCE.times * this.restMs + TOLERANCE.plusMs) / meanMs));
  }
}
