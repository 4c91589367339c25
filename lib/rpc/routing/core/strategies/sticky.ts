import { MS } from "../../../../base/mod.ts";
import type { TrackedInstance } from "../tracked_instance.ts";
import { NOISE_MS } from "../latency_estimate.ts";
import type { Strategy } from "./strategy.ts";

/** A stay begins, or is reconsidered, after so many picks. Picks are counted because the time stands still in a loop of `callSync`. */
export const PICKS_PER_CHECK = 256;
/** Picks that take less than this are a loop. It is 0.1 ms for each: so long an instance waits awake for the next call. */
const LOOP_MS_MAX = 25 * MS;
/** A stay ends when the next check has not come after this time. It allows for a coarse clock and a garbage collection. */
const PAUSE_MS_MAX = 100 * MS;
/** An instance that was asleep has been measured as slow. Up to `meanMs`, it gets so many calls to show its speed awake. */
const WAKING = { calls: 4, meanMs: 5 * MS };
/** The chance to move on at a check is the square of the latency's share of this: one in a hundred for calls of 0.1 ms. */
const CROWDED_MS = 1 * MS;

/**
 * Keeps a loop of quick calls with one instance of this machine, and leaves all other picks to `spreading`. Instances that take
 * turns fall asleep between their calls, or wait awake on the cores that the others need. Either costs more than such a call.
 *
 * Reports do not show other loops, because a quick call has ended before the next one is read. Only the latency shows them. So a
 * loop moves on at random, and the sooner the longer its calls take. It does so rarely: the next instance has to compile first.
 */
export class Sticky<T extends TrackedInstance> implements Strategy<T> {
  /** The instance of this caller's loops. It is kept between them. */
  #host: T | undefined = undefined;
  /** The candidates for which the stay holds, so that any change of them ends it. Undefined without a stay. */
  #among: readonly T[] | undefined = undefined;
  #untilCheck = PICKS_PER_CHECK;
  #checkedAtMs = -Infinity;

  constructor(private readonly spreading: Strategy<T>, private readonly random: () => number) {}

  pick(candidates: readonly T[], nowMs: number, keyHash: number): T {
    if (--this.#untilCheck === 0) this.#check(candidates, nowMs);
    if (candidates === this.#among) {
      const host = this.#host;
      const isWaking = PICKS_PER_CHECK - this.#untilCheck < WAKING.calls;
      if (host !== undefined && nowMs - this.#checkedAtMs < PAUSE_MS_MAX && isReady(host, isWaking)) return host;
      this.#among = undefined;
    }
    return this.spreading.pick(candidates, nowMs, keyHash);
  }

  #check(candidates: readonly T[], nowMs: number): void {
    const isLoop = nowMs - this.#checkedAtMs < (this.#among === undefined ? LOOP_MS_MAX : PAUSE_MS_MAX);
    this.#untilCheck = PICKS_PER_CHECK;
    this.#checkedAtMs = nowMs;
    this.#among = isLoop && candidates.every(isIdleHere) ? candidates : undefined;
    if (this.#among !== undefined && !this.#keepsHost(candidates)) this.#host = this.#drawn(candidates);
  }

  #keepsHost(candidates: readonly T[]): boolean {
    const host = this.#host;
    if (host === undefined || !candidates.includes(host) || !isReady(host, false)) return false;
    const { meanMs, lastMs } = host.latency;
    return this.random() >= (Math.min(meanMs, lastMs) / CROWDED_MS) ** 2;
  }

  /** By weight, and at random: loops that begin together would take the same turns. */
  #drawn(candidates: readonly T[]): T | undefined {
    let rest = this.random() * candidates.reduce((sum, { share }) => sum + share, 0);
    return candidates.find(({ share }) => (rest -= share) < 0);
  }
}

/** Whether it runs on this machine and owes the caller no answer. */
function isIdleHere({ distance, inFlight }: TrackedInstance): boolean {
  return distance === 0 && inFlight === 0;
}

/** Whether it has nothing to do, and has been answering well and at once. */
function isReady({ load, penalty, latency: { samples, meanMs, lastMs } }: TrackedInstance, isWaking: boolean): boolean {
  if (load >= 1 || penalty > 1 || samples === 0) return false;
  return meanMs < NOISE_MS || (meanMs < WAKING.meanMs && (isWaking || lastMs < NOISE_MS));
}
