import type { CallerTotals } from "../../net/wire/mod.ts";
import { LatencyHistogram } from "./latency_histogram.ts";

/** A client chooses its own name, and each tally takes 2 KB. */
export const CALLERS_MAX = 128;
/** No service has a longer name. */
const NAME_LENGTH_MAX = 64;
const OTHERS = "*";

/** The calls of one calling service. Each of its connections holds it, so that a call looks nothing up. */
export class CallerStats {
  calls = 0;
  errors = 0;
  readonly histogram = new LatencyHistogram();
}

/** A server's calls by the service that made them. */
export class CallerStatsTable {
  private readonly tallies = new Map<string, CallerStats>();

  /** The tally of a service; undefined stands for commands and scripts. Services beyond the limit share one. */
  of(service = ""): CallerStats {
    const hasCapacity = this.tallies.size < CALLERS_MAX && service.length <= NAME_LENGTH_MAX;
    const name = hasCapacity || this.tallies.has(service) ? service : OTHERS;
    if (!this.tallies.has(name)) this.tallies.set(name, new CallerStats());
    return this.tallies.get(name)!;
  }

  totals(): CallerTotals[] {
    return [...this.tallies].map(([service, { calls, errors, histogram }]) => ({
      service,
      calls,
      errors,
      durations: histogram.durations(),
    }));
  }
}
