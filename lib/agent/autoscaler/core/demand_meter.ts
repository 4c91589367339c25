import { SECOND } from "../../../base/mod.ts";
import type { Measured } from "./demand.ts";
import { ALARM_MS, CALM_MS, LOOK_MS, WARM_UP_MS } from "./scaling_pace.ts";
import { type Amounts, amounts, type Metric, type Policy, sumOf } from "./scaling_policy.ts";

/** A bucket of latencies: its longest duration, and its number of calls. */
type Bucket = readonly [micros: number, calls: number];

/** One report of an instance: means over the time since its last report. */
export interface Sample extends Omit<Amounts, "custom"> {
  readonly spanMs: number;
  /** Undefined if the service has no such method, or the method has failed. */
  readonly custom: number | undefined;
  readonly latencies: readonly Bucket[];
}

/** An instance that answers calls. */
export interface MeteredInstance {
  /** Another process has another key. */
  readonly key: string;
  /** Instances of one release have one group, except during a restart: then the old ones have their own. */
  readonly group: string;
  readonly upMs: number;
}

interface Reports {
  /** Since the last look. */
  fresh: Sample[];
  last: Sample;
  /** No look has seen a report of it yet. */
  isNew: boolean;
  /** Moving sums of durations and calls, which fade within the calm window. */
  busyMicros: number;
  calls: number;
}

interface Look {
  readonly sums: Amounts;
  readonly latencies: readonly Bucket[];
}

const CALM_LOOKS = CALM_MS / LOOK_MS;
const ALARM_LOOKS = ALARM_MS / LOOK_MS;
/** More reports between two looks come from an agent that was suspended; the oldest are dropped. */
const FRESH_MAX = 8;
/** A greater custom metric counts as this much, so that sums stay finite as 32-bit floats. */
const CUSTOM_MAX = 1e30;

/** Turns the reports of one service's instances on one node into that node's sums over both windows. */
export class DemandMeter {
  readonly #reports = new Map<string, Reports>();
  /** The newest last. A window counts the looks from before the meter's start as 0. */
  readonly #looks: Look[] = [];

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

  /** Empties the windows: the service has been idle, whatever they still hold. */
  forget(): void {
    this.#looks.length = 0;
  }

  /** The recent mean latency of an instance; 0 without recent calls. */
  latencyMsOf(key: string): number {
    return meanLatencyMs([this.#reports.get(key)].filter((reports) => reports !== undefined));
  }

  /** Closes one interval of `LOOK_MS`. */
  look(instances: readonly MeteredInstance[], { targets, max, p99Ms = Infinity }: Policy): Measured {
    const keys = new Set(instances.map(({ key }) => key));
    for (const key of this.#reports.keys()) if (!keys.has(key)) this.#reports.delete(key);
    const all = [...this.#reports.values()];
    const groups = [...Map.groupBy(instances, ({ group }) => group).values()];
    // Two releases side by side are not twice the demand: the busier one counts.
    const sums = amounts((metric) => Math.max(0, ...groups.map((one) => sumOf(one, (i) => this.#value(i, metric)))));
    const hasCalls = sums.rps > 0 || sums.inFlight > 0 || this.#looks.some((look) => look.sums.rps > 0);
    this.#looks.push({
      // Runtimes keep their memory. Without calls it is no demand, or the service would never shrink.
      sums: { ...sums, memory: hasCalls ? sums.memory : 0 },
      latencies: all.flatMap(({ fresh }) => fresh.flatMap(({ latencies }) => latencies)),
    });
    if (this.#looks.length > CALM_LOOKS) this.#looks.shift();
    for (const reports of all) Object.assign(reports, { fresh: [], isNew: false });
    const latencies = this.#looks.slice(-ALARM_LOOKS).flatMap((look) => look.latencies);
    const slow = sumOf(latencies, ([micros, calls]) => micros > p99Ms * 1000 ? calls : 0);
    return {
      // One wild reading of a custom metric must not fill the long window.
      calm: this.#mean(CALM_LOOKS, 2 * Math.max(1, max) * (targets.custom ?? Infinity)),
      // Memory is a level, and needs no mean.
      alarm: { ...this.#mean(ALARM_LOOKS), memory: this.#mean(1).memory },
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

  /** An instance without a new report is idle or blocked: its last report holds. */
  #value({ key, upMs }: MeteredInstance, metric: Metric): number {
    const reports = this.#reports.get(key);
    if (reports === undefined || (metric === "cpu" && upMs < WARM_UP_MS)) return 0;
    const samples = reports.fresh.length > 0 ? reports.fresh : [reports.last];
    const spanMs = sumOf(samples, (one) => one.spanMs);
    // Before a new instance's first report the others did its work, and have reported that.
    return sumOf(samples, (one) => (one[metric] ?? 0) * one.spanMs) /
      (reports.isNew ? Math.max(spanMs, LOOK_MS) : spanMs);
  }

  #mean(looks: number, customMax = Infinity): Amounts {
    const window = this.#looks.slice(-looks);
    return amounts((metric) =>
      sumOf(window, ({ sums }) => Math.min(sums[metric], metric === "custom" ? customMax : Infinity)) / looks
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
