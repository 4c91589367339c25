import type { ProcessReading } from "../agent_api/mod.ts";
import { SECOND } from "../../base/mod.ts";
import { HistogramSum } from "./histogram_sum.ts";
import { type Increase, Increases } from "./counter_increase.ts";

/** The window over which `cell top` and the dashboard average. One second would flicker at low call rates. */
export const RECENT_MS = 5 * SECOND;
/** How long the increases of processes' counters are kept for computing recent rates. */
export const RECENT_MS_MAX = 30 * SECOND;

/** A counter increase within a time window. */
export interface Work extends Omit<Increase, "lifeMs"> {
  /** The factor that converts the counts to rates: 1 divided by the window's length in seconds. */
  readonly perSecond: number;
}

/** The work of some processes as rates and percentiles. */
export interface Figures {
  callsPerSecond: number;
  errorsPerSecond: number;
  /** The median latency of all non-streaming calls; null if there were none. */
  p50Micros: number | null;
  p99Micros: number | null;
  /** The CPU use, as a fraction of one core. */
  cpuShare: number;
}

interface Interval {
  readonly fromMs: number;
  readonly toMs: number;
  readonly increases: readonly Increase[];
}

/** Tracks the activity of one machine's processes over the last seconds, for a reader that polls. */
export class RecentActivity {
  readonly #increases = new Increases();
  #intervals: Interval[] = [];
  #lastMs: number | undefined;

  /** Takes the readings of one moment, and returns the work since the last ones. `nowMs` is monotonic. */
  add(readings: readonly ProcessReading[], nowMs: number): readonly Increase[] {
    const all = this.#increases.since(readings, nowMs);
    const fromMs = this.#lastMs;
    this.#lastMs = nowMs;
    if (fromMs === undefined || nowMs <= fromMs) return [];
    // Skip the first reading of a process that started well before this interval but did not answer earlier. Its
    // counters cover its whole life, and would inflate the rates.
    const increases = all.filter(({ lifeMs = 0 }) => lifeMs <= nowMs - fromMs + RECENT_MS);
    const kept = this.#intervals.filter(({ toMs }) => nowMs - toMs < RECENT_MS_MAX);
    this.#intervals = [...kept, { fromMs, toMs: nowMs, increases }];
    return increases;
  }

  /** Returns the counter increases of about the last `spanMs`, and at least those between the last two readings. */
  last(spanMs: number = RECENT_MS): Work[] {
    return this.#within(spanMs, () => true);
  }

  /** Returns the counter increases of the last `RECENT_MS_MAX`, only for the instances that had errors in that time. */
  lastOfFailing(): Work[] {
    const failing = new Set<string>();
    for (const { increases } of this.#intervals) {
      for (const { instance, errors } of increases) if (errors > 0) failing.add(instance);
    }
    return this.#within(RECENT_MS_MAX, ({ instance }) => failing.has(instance));
  }

  #within(spanMs: number, isWanted: (increase: Increase) => boolean): Work[] {
    const newest = this.#intervals.at(-1);
    if (newest === undefined) return [];
    const within = this.#intervals.filter((one) =>
      one === newest || newest.toMs - (one.fromMs + one.toMs) / 2 < spanMs
    );
    const perSecond = SECOND / (newest.toMs - within[0]!.fromMs);
    const work: Work[] = [];
    for (const { increases } of within) {
      for (const { service, instance, calls, errors, cpuMs, outcomes, callers } of increases.filter(isWanted)) {
        work.push({ service, instance, calls, errors, cpuMs, outcomes, callers, perSecond });
      }
    }
    return work;
  }
}

/** Sums `work`, which may come from several machines, into rates and percentiles. */
export function figuresOf(work: readonly Work[]): Figures {
  const durations = new HistogramSum();
  const rates = { callsPerSecond: 0, errorsPerSecond: 0, cpuShare: 0 };
  for (const { calls, errors, cpuMs, outcomes, perSecond } of work) {
    rates.callsPerSecond += calls * perSecond;
    rates.errorsPerSecond += errors * perSecond;
    rates.cpuShare += cpuMs / SECOND * perSecond;
    for (const outcome of outcomes) if (!outcome.hasStreams) durations.add(outcome.durations);
  }
  return { ...rates, p50Micros: durations.percentileMicros(0.5), p99Micros: durations.percentileMicros(0.99) };
}
