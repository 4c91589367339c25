import { MS } from "../../../base/mod.ts";
import type { EjectionReason } from "./circuit_breaker.ts";
import type { TrackedInstance } from "./tracked_instance.ts";

/** An outlier is this many standard deviations from the mean. The figures on this page are Envoy's. */
export const SIGMAS = 1.9;
/** The minimum number of instances for a meaningful standard deviation. */
export const OUTLIER_INSTANCES_MIN = 5;
/** The minimum number of calls needed to judge an instance's success rate. */
export const OUTLIER_CALLS_MIN = 100;
/** No further outlier is ejected while this fraction of the instances is already ejected. */
export const EJECTED_SHARE_MAX = 1 / 3;
/**
 * An outlier's failure rate must exceed the mean by at least this. Among flawless instances, a single failure would be
 * many deviations.
 */
const RATE_GAP_MIN = 0.02;
/** The minimum number of samples needed to judge an instance's latency. */
const LATENCY_SAMPLES_MIN = 50;
/** A slow outlier's latency must also exceed `times` the median plus `plusMs`, in two checks in a row. */
const LATENCY_GAP_MIN = { times: 3, plusMs: 10 * MS };

/** An instance that does much worse than the others. */
export interface Outlier<T> {
  readonly instance: T;
  readonly reason: EjectionReason;
}

/** An instance's counters at its last check. */
interface Judged {
  successes: number;
  failures: number;
  samples: number;
  logSum: number;
  wasSlow: boolean;
}

/** Finds the instances that fail more often or answer later than the others. Each call and sample is judged once. */
export class OutlierDetector<T extends TrackedInstance> {
  readonly #judged = new WeakMap<T, Judged>();

  /** Returns the outliers that may be ejected now: failing ones first, then slow ones. */
  find(instances: readonly T[]): Outlier<T>[] {
    const closed = instances.filter(({ breaker }) => breaker.state === "closed");
    const ejectionsLeft = Math.floor(instances.length * EJECTED_SHARE_MAX) - (instances.length - closed.length);
    const failing = this.#failing(closed);
    const slow = [...Map.groupBy(closed, ({ distance }) => distance).values()].flatMap((peers) => this.#slow(peers));
    return [
      ...failing.map((instance): Outlier<T> => ({ instance, reason: "low success rate" })),
      ...slow.filter((instance) => !failing.includes(instance))
        .map((instance): Outlier<T> => ({ instance, reason: "high latency" })),
    ].slice(0, Math.max(0, ejectionsLeft));
  }

  #failing(instances: readonly T[]): T[] {
    const counted = instances.map((instance) => {
      const before = this.#judgedOf(instance);
      const failures = instance.failures - before.failures;
      const calls = failures + instance.successes - before.successes;
      return { instance, calls, value: failures / calls };
    }).filter(({ calls }) => calls >= OUTLIER_CALLS_MIN);
    if (counted.length < OUTLIER_INSTANCES_MIN) return [];
    for (const { instance } of counted) {
      Object.assign(this.#judgedOf(instance), { successes: instance.successes, failures: instance.failures });
    }
    return farAbove(counted, (mean) => mean + RATE_GAP_MIN);
  }

  /** Returns the slow outliers among `peers`, which are all at the same distance. */
  #slow(peers: readonly T[]): T[] {
    const measured = peers.map((instance) => {
      const before = this.#judgedOf(instance);
      const samples = instance.latency.samples - before.samples;
      return { instance, samples, value: Math.exp((instance.latency.logSum - before.logSum) / samples) };
    }).filter(({ samples }) => samples >= LATENCY_SAMPLES_MIN);
    if (measured.length < OUTLIER_INSTANCES_MIN) return [];
    const median = measured.map(({ value }) => value).sort((a, b) => a - b)[measured.length >> 1]!;
    const slow = farAbove(measured, () => LATENCY_GAP_MIN.times * median + LATENCY_GAP_MIN.plusMs);
    const slowAgain = slow.filter((instance) => this.#judgedOf(instance).wasSlow);
    for (const { instance } of measured) {
      const { samples, logSum } = instance.latency;
      Object.assign(this.#judgedOf(instance), { samples, logSum, wasSlow: slow.includes(instance) });
    }
    return slowAgain;
  }

  #judgedOf(instance: T): Judged {
    let judged = this.#judged.get(instance);
    if (judged === undefined) {
      this.#judged.set(instance, judged = { successes: 0, failures: 0, samples: 0, logSum: 0, wasSlow: false });
    }
    return judged;
  }
}

/** The instances whose value is `SIGMAS` above the mean and above `floor`, the highest first. */
function farAbove<T>(values: readonly { instance: T; value: number }[], floor: (mean: number) => number): T[] {
  const mean = values.reduce((sum, { value }) => sum + value, 0) / values.length;
  const sigma = Math.sqrt(values.reduce((sum, { value }) => sum + (value - mean) ** 2, 0) / values.length);
  const threshold = Math.max(mean + SIGMAS * sigma, floor(mean));
  return values.filter(({ value }) => value > threshold).sort((a, b) => b.value - a.value)
    .map(({ instance }) => instance);
}
