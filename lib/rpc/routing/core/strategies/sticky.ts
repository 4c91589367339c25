import { MS } from "../../../../base/mod.ts";
import type { TrackedInstance } from "../tracked_instance.ts";
import { NOISE_MS } from "../latency_estimate.ts";
import type { Strategy } from "./strategy.ts";

/**
 * The number of picks between two decisions on whether to stick to an instance. It counts picks because the clock does
 * not advance in a loop of `callSync`.
 */
export const PICKS_PER_CHECK = 256;
/**
 * `PICKS_PER_CHECK` picks within this time count as a loop. That is 0.1 ms per pick, which is how long an instance
 * spins for the next call.
 */
const LOOP_MS_MAX = 25 * MS;
/**
 * A caller stops sticking to one instance if `PICKS_PER_CHECK` calls take longer than this. It allows for a coarse
 * clock and a garbage collection.
 */
const PAUSE_MS_MAX = 100 * MS;
/**
 * A caller sticks to an instance whose mean latency is below `meanMs` for at least `calls` calls. An idle process
 * answers slowly while it wakes up, so it needs these calls to show its real speed.
 */
const WAKING = { calls: 4, meanMs: 5 * MS };
/**
 * The latency at which a tight loop of calls always moves to another instance. At each check it moves with the
 * probability (latency / this)²: 1 % for calls of 0.1 ms.
 */
const CROWDED_MS = 1 * MS;

/**
 * Keeps a loop of fast calls on one local instance, and leaves all other picks to `spreading`. Instances that take
 * turns either sleep between their calls, or spin on the cores that the others need. Both cost more than such a call.
 *
 * Load reports do not reveal other callers' loops, because a fast call ends before the next one is read; only the
 * latency does. So a loop switches instances at random, and sooner if its calls are slower. It switches rarely, because
 * the next instance must compile its code first.
 */
export class Sticky<T extends TrackedInstance> implements Strategy<T> {
  /** The instance to which this caller's loops stick. It is kept between loops. */
  #host: T | undefined = undefined;
  /** The candidates when sticking began; any change of them ends it. Undefined while not sticking. */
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

  /**
   * Draws an instance at random, by weight. With a fixed rotation, loops that start together would pick the same
   * instances.
   */
  #drawn(candidates: readonly T[]): T | undefined {
    let rest = this.random() * candidates.reduce((sum, { share }) => sum + share, 0);
    return candidates.find(({ share }) => (rest -= share) < 0);
  }
}

/** Whether an instance is on this machine and has no call of this caller in flight. */
function isIdleHere({ distance, inFlight }: TrackedInstance): boolean {
  return distance === 0 && inFlight === 0;
}

/** Whether an instance is idle, and has recently answered quickly and without errors. */
function isReady({ load, penalty, latency: { samples, meanMs, lastMs } }: TrackedInstance, isWaking: boolean): boolean {
  if (load >= 1 || penalty > 1 || samples === 0) return false;
  return meanMs < NOISE_MS || (meanMs < WAKING.meanMs && (isWaking || lastMs < NOISE_MS));
}
