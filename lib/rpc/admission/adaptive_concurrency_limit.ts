import { MINUTE, MS, SECOND } from "../../base/mod.ts";

/**
 * The minimum duration and number of calls of a measurement window. A window also lasts at least one call's latency.
 */
export const WINDOW = { ms: 100 * MS, calls: 10 };
/** Latency up to `times` the idle latency, plus `plusMs`, does not count as overload. */
const TOLERANCE = { times: 2, plusMs: 5 * MS };
/** The smallest factor applied to the concurrency limit after a measurement window, so the limit at most halves. */
const GRADIENT_MIN = 0.5;
/** The adaptive concurrency limit stays off while fewer calls than this run at once. */
export const ENGAGED_FROM = 32;
/** The adaptive concurrency limit turns on after this many consecutive measurement windows with raised latency. */
const SLOW_WINDOWS = 3;
/**
 * The adaptive concurrency limit is lifted after this many consecutive measurement windows in which it was not reached.
 */
const ROOMY_WINDOWS = 20;
/**
 * A concurrency limit is lifted as futile if throughput stays below `share` of its earlier value for `windows`
 * consecutive measurement windows.
 */
const FUTILE = { windows: 2, share: 0.7 };
/**
 * How long the adaptive concurrency limit stays off after it was lifted for reducing throughput. The pause doubles each
 * time, up to `max`.
 */
const PAUSE_MS = { first: 10 * SECOND, max: 5 * MINUTE };

/**
 * An adaptive limit on a method's concurrent calls, derived from their latency (the "gradient" of Netflix's
 * concurrency-limits). Latency above the idle latency means that calls queue somewhere downstream of the handler. The
 * limit then shrinks by the ratio of the two, and grows by its square root in every window.
 *
 * Latency also rises for other reasons, such as long polls or different arguments. So there is no limit until latency
 * has risen, and a limit that reduces throughput is lifted. The caller supplies the time.
 */
export class ConcurrencyLimit {
  limit = Infinity;
  private restMs = Infinity;
  /** The throughput in calls per millisecond when the limit was set. */
  private rateBefore = 0;
  private pausedUntil = -Infinity;
  private pauseMs = PAUSE_MS.first;
  private lastMeanMs = 0;
  /**
   * Counts of consecutive measurement windows. `strikes` counts those with raised latency while there is no limit, and
   * otherwise those in which the limit was not reached. `futileWindows` counts those in which the limit reduced
   * throughput.
   */
  private strikes = 0;
  private futileWindows = 0;
  private beganAt = NaN;
  private calls = 0;
  private totalMs = 0;
  private peak = 0;

  /** Records a call that has ended after `tookMs`. `running` still includes it. */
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

  /**
   * Lifts the limit if it is futile. `calls` have ended in the last `elapsedMs`, while other calls were waiting for the
   * limit.
   */
  review(calls: number, elapsedMs: number, now: number): void {
    if (this.limit !== Infinity && calls / elapsedMs < FUTILE.share * this.rateBefore) this.giveUp(now);
  }

  /**
   * Lifts a limit that has reduced throughput. The high latency then did not come from queueing, so that latency
   * becomes the new baseline.
   */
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
    // Skip this window while calls that were admitted under a higher limit are still running.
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
