import { MINUTE, SECOND } from "../../base/mod.ts";
import { figuresOf, type Work } from "../../service/inspect/mod.ts";
import type { HistoryPart, Point } from "./overview_types.ts";

/** The time span of one point in the dashboard's graphs. */
export const STEP_MS = 10 * SECOND;
/** The number of points kept: one hour. */
export const POINTS_MAX = 60 * MINUTE / STEP_MS;
/** The minimum number of points with calls from which a usual latency is computed. */
const USUAL_POINTS_MIN = 6;

/**
 * Keeps the last hour of call rates, error rates and latencies for the dashboard's graphs. It takes about 20 KB of
 * memory per service.
 */
export class ServiceHistory {
  readonly #points = new Map<string, Point[]>();
  #steps = 0;

  /** How many points were added since the start. */
  get steps(): number {
    return this.#steps;
  }

  /** Adds one point to every service. A service that has done no work for an hour is forgotten. */
  add(work: readonly Work[]): void {
    const byService = Map.groupBy(work, ({ service }) => service);
    for (const service of new Set([...this.#points.keys(), ...byService.keys()])) {
      const { callsPerSecond, errorsPerSecond, p50Micros, p99Micros } = figuresOf(byService.get(service) ?? []);
      const point: Point = [short(callsPerSecond), short(errorsPerSecond), p50Micros, p99Micros];
      const points = [...this.#points.get(service) ?? [], point].slice(-POINTS_MAX);
      if (byService.has(service) || points.some(([calls]) => calls > 0)) this.#points.set(service, points);
      else this.#points.delete(service);
    }
    this.#steps++;
  }

  /** The points that were added after the first `steps`, of the services that the viewer may see. */
  since(steps: number, maySee: (service: string) => boolean): HistoryPart {
    const count = this.#steps - steps;
    const shown = count === 0 ? [] : [...this.#points].filter(([service]) => maySee(service));
    return {
      stepMs: STEP_MS,
      pointsMax: POINTS_MAX,
      points: shown.map(([name, points]) => [name, points.slice(-count)]),
    };
  }

  /** The median of the p99 over the hour; undefined for a service with few calls so far. */
  usualP99Micros(service: string): number | undefined {
    const known = (this.#points.get(service) ?? []).flatMap(([, , , p99]) => p99 ?? []).sort((a, b) => a - b);
    return known.length < USUAL_POINTS_MIN ? undefined : known[known.length >> 1];
  }
}

/** Rounds to three digits, which is enough for a graph and takes a sixth of the bytes. */
function short(rate: number): number {
  return Number(rate.toPrecision(3));
}
