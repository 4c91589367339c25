import { CellError, MS, SECOND, toCellError } from "../../base/mod.ts";
import { Histogram } from "./histogram.ts";

/**
 * The warm-up's length as a fraction of the duration. Its calls are not measured, because they connect and trigger
 * compilation.
 */
const WARM_UP_SHARE = 0.2;
const WARM_UP_MS_MIN = 100 * MS;
const WARM_UP_MS_MAX = 1 * SECOND;
/**
 * A load test gives up if this many calls in a row fail from the start, because the method is then broken and not just
 * slow.
 */
const ERRORS_IN_A_ROW_MAX = 100;
/** When every caller's last call failed and nothing was answered for this share of the time, the service is gone. */
const SILENT_SHARE_MIN = 0.1;

/** The options of `measureLoad`. */
export interface LoadOptions {
  /** The number of concurrent callers. Each waits for its answer before it calls again. */
  concurrency: number;
  durationMs: number;
  /** Makes one call and waits for its answer. All of its work is measured. */
  call: () => Promise<unknown>;
  /**
   * Set if this process has made no calls yet. The warm-up then lasts as long as the measurement, up to its limit,
   * because compilation takes most of a second on two cores and halves the rate meanwhile. @default false
   */
  isCold?: boolean;
  /** Called once, between the warm-up and the measurement. */
  onWarm?: () => Promise<void> | void;
}

/** How a method held up under load. Latencies are those of calls that succeeded. */
export interface LoadResult {
  concurrency: number;
  durationMs: number;
  calls: number;
  errors: number;
  /** The message of the first call that failed. */
  firstError?: string;
  /** If all calls failed from some point on: the time until then. `callsPerSecond` is based on this time. */
  answeredMs?: number;
  callsPerSecond: number;
  meanMicros: number;
  p50Micros: number;
  p90Micros: number;
  p99Micros: number;
  p999Micros: number;
  maxMicros: number;
}

/** Calls for `durationMs` from `concurrency` callers. Throws the error of a method that only fails. */
export async function measureLoad(options: LoadOptions): Promise<LoadResult> {
  if (!(Number.isInteger(options.concurrency) && options.concurrency > 0)) {
    throw new CellError("INVALID_ARGUMENT", `expected a whole number of callers, found ${options.concurrency}`);
  }
  const warmUpMs = Math.max(options.durationMs * (options.isCold ? 1 : WARM_UP_SHARE), WARM_UP_MS_MIN);
  await run(options, Math.min(warmUpMs, WARM_UP_MS_MAX));
  await options.onWarm?.();
  return await run(options, options.durationMs);
}

async function run({ concurrency, call }: LoadOptions, durationMs: number): Promise<LoadResult> {
  const histogram = new Histogram();
  let errors = 0;
  let errorsInARow = 0;
  let firstError: CellError | undefined;
  const started = performance.now();
  const end = started + durationMs;
  let lastAnsweredAt = started;
  // One clock read serves as the end of a call and the start of the next, because it costs more than recording a
  // latency.
  const caller = async (): Promise<void> => {
    for (let asked = performance.now(); asked < end;) {
      try {
        await call();
        const answered = performance.now();
        histogram.record((answered - asked) * 1000);
        asked = lastAnsweredAt = answered;
        errorsInARow = 0;
      } catch (error) {
        asked = performance.now();
        errors++;
        firstError ??= toCellError(error);
        if (++errorsInARow >= ERRORS_IN_A_ROW_MAX && histogram.count === 0) throw firstError;
      }
    }
  };
  await Promise.all(Array.from({ length: concurrency }, caller));
  const elapsedMs = performance.now() - started;
  if (histogram.count === 0 && firstError !== undefined) throw firstError;
  const answeredMs = lastAnsweredAt - started;
  const isGone = errorsInARow >= concurrency && elapsedMs - answeredMs > SILENT_SHARE_MIN * elapsedMs;
  return {
    concurrency,
    durationMs: elapsedMs,
    calls: histogram.count,
    errors,
    ...(firstError === undefined ? {} : { firstError: firstError.message }),
    ...(isGone ? { answeredMs } : {}),
    callsPerSecond: (histogram.count / (isGone ? answeredMs : elapsedMs)) * SECOND,
    meanMicros: histogram.meanMicros,
    p50Micros: histogram.percentile(0.5),
    p90Micros: histogram.percentile(0.9),
    p99Micros: histogram.percentile(0.99),
    p999Micros: histogram.percentile(0.999),
    maxMicros: histogram.maxMicros,
  };
}
