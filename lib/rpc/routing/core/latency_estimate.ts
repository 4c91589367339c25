import { MS, SECOND } from "../../../base/mod.ts";

/** Latencies below this are scheduler noise, and count as equal. */
export const NOISE_MS = 0.25 * MS;
/** A sample's weight in the moving average, once there are enough. */
const SAMPLE_WEIGHT = 1 / 8;
/**
 * After this long without a latency sample, the next sample gets half of the weight in the average, because the old
 * ones are stale.
 */
const STALE_MS = 4 * SECOND;
/** The peak falls to 1/e of its distance from the samples within this time, as in Finagle and Linkerd. */
const PEAK_DECAY_MS = 10 * SECOND;
/**
 * The estimate of an instance's unloaded latency may double within about this time, so that a permanently slower
 * service does not count as overloaded forever.
 */
const REST_DOUBLING_MS = 60 * SECOND;

/** One caller's measurements of one instance's latency, from request to answer. */
export class LatencyEstimate {
  /** The moving average. A single slow call, such as the first one or one that met a garbage collection, moves it little. */
  meanMs = 0;
  /** Rises to every slower sample at once, and falls slowly: the "peak EWMA". */
  peakMs = 0;
  /** The recent minimum of the mean: the latency without queueing. */
  restMs = Infinity;
  samples = 0;
  /** The sum of the samples' logarithms, for the geometric mean, which a few slow calls do not dominate. */
  logSum = 0;
  /** The latest sample. */
  lastMs = 0;
  #sampledAtMs = 0;

  /** Takes the latency of a call that ended at `nowMs`. */
  add(sampleMs: number, nowMs: number): void {
    const pauseMs = this.samples++ === 0 ? 0 : Math.max(0, nowMs - this.#sampledAtMs);
    const believedMs = Math.min(sampleMs, Math.max(2 * this.lastMs, 3 * this.meanMs + NOISE_MS));
    const weight = Math.max(SAMPLE_WEIGHT, 1 / (this.samples + 1), pauseMs / (pauseMs + STALE_MS));
    this.meanMs += (believedMs - this.meanMs) * weight;
    this.peakMs = sampleMs + Math.max(0, this.peakMs - sampleMs) * Math.exp(-pauseMs / PEAK_DECAY_MS);
    this.restMs = this.samples < 3
      ? this.meanMs
      : Math.min(this.meanMs, this.restMs * (1 + pauseMs / REST_DOUBLING_MS));
    this.logSum += Math.log(sampleMs + NOISE_MS);
    this.lastMs = sampleMs;
    this.#sampledAtMs = nowMs;
  }
}
