import type { Durations } from "../wire/mod.ts";

/** Durations of several processes and times, added bucket by bucket. Percentiles themselves cannot be added. */
export class DurationSum {
  readonly #counts = new Map<number, number>();
  #count = 0;

  /** How many calls were added. */
  get count(): number {
    return this.#count;
  }

  add({ upperMicros, counts }: Durations): void {
    for (const [bucket, upper] of upperMicros.entries()) {
      this.#counts.set(upper, (this.#counts.get(upper) ?? 0) + counts[bucket]!);
      this.#count += counts[bucket]!;
    }
  }

  /** The duration that `share` of the calls did not exceed, at most 1/8 too high. Null without calls. */
  percentileMicros(share: number): number | null {
    let left = Math.ceil(this.#count * share);
    for (const upper of [...this.#counts.keys()].sort((a, b) => a - b)) {
      left -= this.#counts.get(upper)!;
      if (left <= 0) return upper;
    }
    return null;
  }
}
