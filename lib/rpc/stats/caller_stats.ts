import type { CallerTotals } from "../../net/wire/mod.ts";
import { LatencyHistogram } from "./latency_histogram.ts";

/**
 * The maximum number of calling services with their own statistics. Clients choose their names freely, and each entry
 * takes 2 KB.
 */
export const CALLERS_MAX = 128;
/** The maximum length of a caller's name that gets its own statistics. No valid service name is longer. */
const NAME_LENGTH_MAX = 64;
const OTHERS = "*";

/** The statistics of one calling service. Each of its connections keeps a reference, so that a call needs no lookup. */
export class CallerStats {
  calls = 0;
  errors = 0;
  readonly histogram = new LatencyHistogram();
}

/** A server's calls by the service that made them. */
export class CallerStatsTable {
  private readonly byService = new Map<string, CallerStats>();

  /**
   * Returns the statistics of a calling service; omit `service` for commands and scripts. Services beyond `CALLERS_MAX`
   * share one entry.
   */
  of(service = ""): CallerStats {
    const hasCapacity = this.byService.size < CALLERS_MAX && service.length <= NAME_LENGTH_MAX;
    const name = hasCapacity || this.byService.has(service) ? service : OTHERS;
    if (!this.byService.has(name)) this.byService.set(name, new CallerStats());
    return this.byService.get(name)!;
  }

  totals(): CallerTotals[] {
    return [...this.byService].map(([service, { calls, errors, histogram }]) => ({
      service,
      calls,
      errors,
      durations: histogram.durations(),
    }));
  }
}
