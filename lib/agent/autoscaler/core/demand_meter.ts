import { SECOND } from "../../../base/mod.ts";
import type { Measured } from "./demand_record.ts";
import { ALARM_MS, CALM_MS, TICK_MS, WARM_UP_MS } from "./timing_constants.ts";
import { type Amounts, amounts, type Metric, type Policy, sumOf } from "./scaling_policy.ts";

/** A bucket of latencies: its longest duration, and its number of calls. */
type Bucket = readonly [micros: number, calls: number];

/** One report of an instance: means over the time since its last report. */
export interface Sample extends Omit<Amounts, "custom"> {
  readonly spanMs: number;
  /** The value of the custom metric. Undefined if the service has no metric method, or the method failed. */
  readonly custom: number | undefined;
  readonly latencies: readonly Bucket[];
}

/** An instance that answers calls. */
export interface MeteredInstance {
  /** Identifies the process. A restarted instance has a new key. */
  readonly key: string;
  /** A key that the instances of one release share. During a restart, the old instances have a separate key. */
  readonly group: string;
  readonly upMs: number;
}

interface Reports {
  /** The samples received since the last tick. */
  fresh: Sample[];
  last: Sample;
  /** Whether no tick has processed a report of this instance yet. */
  isNew: boolean;
  /** Exponentially decaying sums of call durations and call counts, with the time constant `CALM_MS`. */
  busyMicros: number;
  calls: number;
}

interface Tick {
  readonly sums: Amounts;
  readonly latencies: readonly Bucket[];
}

const CALM_TICKS = CALM_MS / TICK_MS;
const ALARM_TICKS = ALARM_MS / TICK_MS;
/** The maximum number of reports kept between two ticks; the oldest are dropped. Only a suspended agent reaches it. */
const FRESH_MAX = 8;
/** The cap on a custom metric, so that sums stay finite as 32-bit floats. */
const CUSTOM_MAX = 1e30;

/** Sums the load reports of one service's instances on one node, and averages them over a short and a long window. */
export class DemandMeter {
  /** The number of events queued in the agents, which no instance can measure. They count as calls in flight. */
  waitingEvents = 0;
  readonly #reports = new Map<string, Reports>();
  /** The recent ticks, newest last. Ticks from before the meter's start count as 0. */
  readonly #ticks: Tick[] = [];

  report(key: string, reported: Sample): void {
    const sample = { ...reported, custom: reported.custom && Math.min(reported.custom, CUSTOM_MAX) };
    const reports = this.#reports.get(key) ?? { fresh: [], isNew: true, busyMicros: 0, calls: 0 };
    const kept = Math.exp(-sample.spanMs / CALM_MS);
    this.#reports.set(key, {
      fresh: [...reports.fresh, sample].slice(-FRESH_MAX),
      last: sample,
      isNew: reports.isNew,
      busyMicros: reports.busyMicros * kept + sumOf(sample.latencies, ([micros, calls]) => micros * calls),
      calls: reports.calls * kept + sumOf(sample.latencies, ([, calls]) => calls),
    });
  }

  /** Clears both windows. Called when the service has been idle. */
  forget(): void {
    this.#ticks.length = 0;
  }

  /** The recent mean latency of an instance; 0 without recent calls. */
  latencyMsOf(key: string): number {
    return meanLatencyMs([this.#reports.get(key)].filter((reports) => reports !== undefined));
  }

  /** Closes one interval of `TICK_MS`. */
  tick(instances: readonly MeteredInstance[], { targets, max, p99Ms = Infinity }: Policy): Measured {
    const keys = new Set(instances.map(({ key }) => key));
    for (const key of this.#reports.keys()) if (!keys.has(key)) this.#reports.delete(key);
    const all = [...this.#reports.values()];
    const groups = [...Map.groupBy(instances, ({ group }) => group).values()];
    // If two releases run side by side, take the load of the busier one. Adding both would count the demand twice.
    const sums = amounts((metric) => Math.max(0, ...groups.map((one) => sumOf(one, (i) => this.#value(i, metric)))));
    const hasCalls = sums.rps > 0 || sums.inFlight > 0 || this.#ticks.some((tick) => tick.sums.rps > 0);
    this.#ticks.push({
      // Count memory as 0 if there were no recent calls. An idle runtime does not give its memory back, so the service
      // would otherwise never scale in.
      sums: { ...sums, inFlight: sums.inFlight + this.waitingEvents, memory: hasCalls ? sums.memory : 0 },
      latencies: all.flatMap(({ fresh }) => fresh.flatMap(({ latencies }) => latencies)),
    });
    if (this.#ticks.length > CALM_TICKS) this.#ticks.shift();
    for (const reports of all) Object.assign(reports, { fresh: [], isNew: false });
    const latencies = this.#ticks.slice(-ALARM_TICKS).flatMap((tick) => tick.latencies);
    const slow = sumOf(latencies, ([micros, calls]) => micros > p99Ms * 1000 ? calls : 0);
    return {
      // Cap the custom metric at twice the combined target of `max` instances, so that one extreme reading cannot
      // dominate the long window's mean.
      calm: this.#mean(CALM_TICKS, 2 * Math.max(1, max) * (targets.custom ?? Infinity)),
      // Use the latest memory reading instead of a mean, because memory use is a current amount and not a rate.
      alarm: { ...this.#mean(ALARM_TICKS), memory: this.#mean(1).memory },
      p99Ms: p99Micros(latencies) / 1000,
      slowPerSecond: slow / (ALARM_MS / SECOND),
      latencyMs: meanLatencyMs(all),
      serving: Math.max(0, ...groups.map(({ length }) => length)),
      isUnknown: instances.some(({ key, upMs }) => {
        const last = this.#reports.get(key)?.last;
        return last === undefined ? upMs >= WARM_UP_MS : targets.custom !== undefined && last.custom === undefined;
      }),
    };
  }

  /** Returns an instance's value of a metric. An idle or blocked instance sends no report, so its last one is used. */
  #value({ key, upMs }: MeteredInstance, metric: Metric): number {
    const reports = this.#reports.get(key);
    if (reports === undefined || (metric === "cpu" && upMs < WARM_UP_MS)) return 0;
    const samples = reports.fresh.length > 0 ? reports.fresh : [reports.last];
    const spanMs = sumOf(samples, (one) => one.spanMs);
    // Average a new instance's first report over a whole tick. Other instances did its work before, and reported that.
    return sumOf(samples, (one) => (one[metric] ?? 0) * one.spanMs) /
      (reports.isNew ? Math.max(spanMs, TICK_MS) : spanMs);
  }

  #mean(ticks: number, customMax = Infinity): Amounts {
    const window = this.#ticks.slice(-ticks);
    return amounts((metric) =>
      sumOf(window, ({ sums }) => Math.min(sums[metric], metric === "custom" ? customMax : Infinity)) / ticks
    );
  }
}

function meanLatencyMs(all: readonly Reports[]): number {
  const calls = sumOf(all, (reports) => reports.calls);
  return calls < 1 ? 0 : sumOf(all, ({ busyMicros }) => busyMicros) / calls / 1000;
}

function p99Micros(latencies: readonly Bucket[]): number {
  let above = sumOf(latencies, ([, calls]) => calls) / 100;
  return latencies.toSorted(([a], [b]) => b - a).find(([, calls]) => (above -= calls) < 0)?.[0] ?? 0;
}
