import type { CallsByNode, LoadSample } from "../service/agent_api/mod.ts";
import { answerWithin, MS, SECOND } from "../base/mod.ts";
import type { Handler } from "../rpc/mod.ts";
import type { RunningService } from "../service/mod.ts";
import { ownUsage } from "../host/sys/mod.ts";
import { withoutSecrets } from "../host/logs/mod.ts";

/** The interval at which a busy instance reports its load to the autoscaler. */
const REPORT_MS = 1 * SECOND;
/** An idle instance repeats its report after this many intervals. */
const QUIET_REPORTS = 5;
/** A busy instance counts its calls in flight this often. */
const IN_FLIGHT_POLL_MS = 100 * MS;
/** How long a report waits for the metric method. A later result is sent with a later report. */
const METRIC_WAIT_MS = 250 * MS;
/** The metric is unknown when its method has not returned for this long. */
const METRIC_MS_MAX = 5 * SECOND;
/** An instance without calls is idle below this share of a core. */
const IDLE_CPU = 0.02;
const FAILURE_LENGTH_MAX = 200;

/** Measures an instance for the autoscaler. Only the instances of scaled services load it. Its timers keep no process alive. */
export class LoadSampler {
  readonly #timer = setInterval(() => void this.#report(), REPORT_MS).unref();
  #pollTimer: Timer | undefined;
  #polls = { count: 0, inFlight: 0 };
  #before: Counters;
  #last: LoadSample | undefined;
  #skipped = 0;
  #custom: LoadSample["custom"] = null;
  #asking: { readonly since: number; readonly done: Promise<void> } | undefined;

  constructor(
    private readonly service: Pick<RunningService, "stats" | "totals" | "inFlight" | "takeCallsByNode">,
    private readonly metric: Pick<Handler, "fn" | "self"> | undefined,
    private readonly send: (sample: LoadSample, callers: CallsByNode) => void,
  ) {
    this.#before = countersOf(service);
    service.takeCallsByNode();
  }

  stop(): void {
    clearInterval(this.#timer);
    clearInterval(this.#pollTimer);
  }

  /** The load since the last measurement. */
  async measure(): Promise<LoadSample> {
    this.#pollInFlight();
    const before = this.#before;
    const now = countersOf(this.service);
    const polls = this.#polls;
    this.#before = now;
    this.#polls = { count: 0, inFlight: 0 };
    const spanMs = Math.max(1, now.at - before.at);
    const latencies = [...now.buckets].flatMap(([micros, calls]): [number, number][] => {
      const added = calls - (before.buckets.get(micros) ?? 0);
      return added > 0 ? [[micros, added]] : [];
    });
    // Also estimate the calls in flight from their durations (Little's law), because polling misses CPU-bound handlers.
    // Polling in turn covers streams and calls that outlast the interval.
    const busyMs = Math.min(
      (now.busyMicros - before.busyMicros) / 1000,
      latencies.reduce((sum, [micros, calls]) => sum + Math.min(micros / 1000, spanMs) * calls, 0),
    );
    return {
      spanMs,
      cpu: (now.cpuMicros - before.cpuMicros) / 1000 / spanMs,
      inFlight: Math.max(polls.inFlight / polls.count, busyMs / spanMs),
      rps: (now.calls - before.calls) / (spanMs / SECOND),
      memory: now.memoryBytes,
      custom: await this.#readMetric(),
      latencies,
    };
  }

  async #report(): Promise<void> {
    const sample = await this.measure();
    const hasCalls = sample.rps > 0 || sample.inFlight > 0;
    clearInterval(this.#pollTimer);
    if (hasCalls) this.#pollTimer = setInterval(() => this.#pollInFlight(), IN_FLIGHT_POLL_MS).unref();
    const last = this.#last;
    const isAsBefore = last !== undefined && isIdle(last) && isIdle(sample) && last.custom === sample.custom;
    if (isAsBefore && ++this.#skipped < QUIET_REPORTS) return;
    this.#skipped = 0;
    this.#last = sample;
    this.send(sample, [...this.service.takeCallsByNode()]);
  }

  #pollInFlight(): void {
    this.#polls.count++;
    this.#polls.inFlight += this.service.inFlight;
  }

  /**
   * Reads the custom metric, one call at a time. It calls the method directly, so that this does not count as load or
   * keep the service awake.
   */
  async #readMetric(): Promise<LoadSample["custom"]> {
    if (this.metric === undefined) return null;
    const { since, done } = this.#asking ??= {
      since: performance.now(),
      done: resultOf(this.metric).then((result) => {
        this.#custom = result;
        this.#asking = undefined;
      }),
    };
    await answerWithin(done, METRIC_WAIT_MS, () => {});
    const isOverdue = this.#asking !== undefined && performance.now() - since > METRIC_MS_MAX;
    return isOverdue || this.#custom === null ? "it has not returned yet" : this.#custom;
  }
}

interface Counters {
  readonly at: number;
  readonly memoryBytes: number;
  readonly cpuMicros: number;
  readonly calls: number;
  readonly busyMicros: number;
  /** The call count of each latency bucket, keyed by its upper bound. */
  readonly buckets: ReadonlyMap<number, number>;
}

function countersOf(service: Pick<RunningService, "stats" | "totals">): Counters {
  const { memoryBytes, cpuMs } = ownUsage();
  const buckets = new Map<number, number>();
  let busyMicros = 0;
  for (const { hasStreams, durations: { upperMicros, counts, sumMicros } } of service.totals().outcomes) {
    if (hasStreams) continue;
    busyMicros += sumMicros;
    upperMicros.forEach((micros, index) => buckets.set(micros, (buckets.get(micros) ?? 0) + counts[index]!));
  }
  return {
    at: performance.now(),
    memoryBytes,
    cpuMicros: cpuMs * 1000,
    calls: service.stats().calls,
    busyMicros,
    buckets,
  };
}

/** Calls the metric method. Returns its non-negative value, or the reason why it has none. */
async function resultOf({ fn, self }: Pick<Handler, "fn" | "self">): Promise<number | string> {
  try {
    const result: unknown = await fn.call(self);
    if (typeof result === "number" && result >= 0 && result < Infinity) return result;
    return `it returned ${typeof result === "number" ? result : "no number"}`;
  } catch (error) {
    return `it threw ${error instanceof Error ? withoutSecrets(error.message) : "something"}`.slice(
      0,
      FAILURE_LENGTH_MAX,
    );
  }
}

function isIdle({ rps, inFlight, cpu }: LoadSample): boolean {
  return rps === 0 && inFlight === 0 && cpu < IDLE_CPU;
}
