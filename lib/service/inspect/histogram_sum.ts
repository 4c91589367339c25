import { LatencyHistogram } from "../../rpc/mod.ts";
import type { Durations } from "../../net/wire/mod.ts";

/** Durations of several processes and times, added bucket by bucket. Percentiles themselves cannot be added. */
export class HistogramSum {
  #histogram: LatencyHistogram | undefined;

  add({ upperMicros, counts }: Durations): void {
    for (let bucket = 0; bucket < counts.length; bucket++) {
      (this.#histogram ??= new LatencyHistogram()).record(upperMicros[bucket]!, counts[bucket]);
    }
  }

  /** The duration that `share` of the calls did not exceed, at most 1/8 too high. Null without calls. */
  percentileMicros(share: number): number | null {
    return this.#histogram?.percentileMicros(share) ?? null;
  }
}
