import { DAY, MINUTE, SECOND } from "../../base/mod.ts";

/** A supply is low below this share of its size, unless that is still more than `plenty`. */
const LOW_SHARE = 0.1;
/** A warning ends only this far beyond its threshold, so that a disk near it does not notify again and again. */
const RECOVERY_FACTOR = 1.25;
const HORIZON_MS = 1 * DAY;
/**
 * A forecast reaches at most this many times as far as its rate has been observed. So a day's forecast needs three
 * hours of growth, and a download that goes on for minutes counts only if it takes an eighth of what is left.
 */
const REACH = 8;
/** The periods over which rates are measured: from the shortest, each half as long again. */
const PERIOD_MS = { min: 2 * MINUTE, max: 4 * DAY, factor: 1.5 };
const SAMPLE_GAP_MS_MIN = 10 * SECOND;
/** Old samples are thinned out until their gaps are this share of their age, which leaves a few hundred. */
const SAMPLE_GAP_SHARE = 1 / 16;

interface Sample {
  readonly atMs: number;
  readonly free: number;
}

/** Why a supply needs attention. */
export interface Shortage {
  /** When nothing will be left at the present rate; undefined if the supply is low but does not shrink that fast. */
  readonly emptyInMs: number | undefined;
}

/** Follows what is left of a disk's bytes or of its inodes. It has no I/O and no clock. */
export class SupplyTrend {
  #samples: Sample[] = [];
  #isShort = false;

  /** `plenty` is an amount that is never low, however large the disk is. */
  constructor(private readonly plenty: number) {}

  /** Takes a reading by the monotonic clock. Returns a shortage if little is left, or nothing will be within a day. */
  see(free: number, size: number, nowMs: number): Shortage | undefined {
    const now = { atMs: nowMs, free };
    const slack = this.#isShort ? RECOVERY_FACTOR : 1;
    const emptyInMs = this.#forecast(now, slack);
    this.#remember(now);
    this.#isShort = emptyInMs !== undefined || free < slack * Math.min(LOW_SHARE * size, this.plenty);
    return this.#isShort ? { emptyInMs } : undefined;
  }

  /** Returns the forecast of the shortest period that has one. Longer periods see what grows once an hour or a night. */
  #forecast(now: Sample, slack: number): number | undefined {
    for (let periodMs = PERIOD_MS.min; periodMs <= PERIOD_MS.max; periodMs *= PERIOD_MS.factor) {
      const first = this.#samples.findLast(({ atMs }) => atMs <= now.atMs - periodMs);
      if (first === undefined) return undefined;
      const rate = this.#steadyRate(first, now);
      const reachMs = Math.min(HORIZON_MS, REACH * (now.atMs - first.atMs));
      if (rate > 0 && now.free / rate <= slack * reachMs) return now.free / rate;
    }
    return undefined;
  }

  /** Returns the use per millisecond in the slowest third of a period. A single burst shows in two thirds at most. */
  #steadyRate(first: Sample, last: Sample): number {
    const thirdMs = (last.atMs - first.atMs) / 3;
    const second = this.#nearest(first.atMs + thirdMs);
    const third = this.#nearest(last.atMs - thirdMs);
    return Math.min(rateOf(first, second), rateOf(second, third), rateOf(third, last));
  }

  #nearest(atMs: number): Sample {
    return this.#samples.reduce((best, one) => Math.abs(one.atMs - atMs) < Math.abs(best.atMs - atMs) ? one : best);
  }

  #remember(now: Sample): void {
    if (now.atMs - (this.#samples.at(-1)?.atMs ?? -Infinity) < SAMPLE_GAP_MS_MIN) return;
    const all = [...this.#samples.filter(({ atMs }) => now.atMs - atMs <= PERIOD_MS.max), now];
    this.#samples = [];
    for (const [index, sample] of all.entries()) {
      const gapWithoutItMs = (all[index + 1]?.atMs ?? Infinity) - (this.#samples.at(-1)?.atMs ?? -Infinity);
      if (gapWithoutItMs > SAMPLE_GAP_SHARE * (now.atMs - sample.atMs)) this.#samples.push(sample);
    }
  }
}

function rateOf(earlier: Sample, later: Sample): number {
  return later.atMs > earlier.atMs ? (earlier.free - later.free) / (later.atMs - earlier.atMs) : 0;
}
