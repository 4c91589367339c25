import type { FailingSites } from "./failing_sites.ts";
import { setBounded } from "../../base/mod.ts";

/**
 * The maximum number of services remembered as not running when a request needed them. The names come from error data,
 * so they need a bound.
 */
const MISSES_MAX = 256;

/** The requests for one service that got one HTTP status. */
export interface RequestCount {
  /** The service; empty for unknown names, so that a client cannot create unlimited metric series. */
  readonly service: string;
  readonly status: number;
  readonly count: number;
}

/** Counts call requests, including those that reach no instance and so appear in no worker's metrics. */
export class RequestCounter {
  readonly #counts = new Map<string, Map<number, number>>();
  readonly #missedAtMs = new Map<string, number>();

  /** `exists` must also accept a site without instances, so that its failed requests count as its own. */
  constructor(private readonly exists: (service: string) => boolean, readonly failing: FailingSites) {}

  get counts(): RequestCount[] {
    return [...this.#counts].flatMap(([service, own]) =>
      [...own].map(([status, count]) => ({ service, status, count }))
    );
  }

  onAnswer(name: string, status: number): void {
    // A successful response proves that the service exists, even if the cluster view does not list it yet.
    const service = this.#counts.has(name) || status < 300 || this.exists(name) ? name : "";
    const own = this.#counts.get(service) ?? this.#counts.set(service, new Map()).get(service)!;
    own.set(status, (own.get(status) ?? 0) + 1);
    if (service !== "") this.failing.onAnswer(service, status);
  }

  /** Records that a request failed because `service` does not run. */
  onMiss(service: string): void {
    setBounded(this.#missedAtMs, service, performance.now(), MISSES_MAX);
  }

  /** Returns the services that were not running when a request needed them within the last `spanMs`. */
  missed(spanMs: number): Set<string> {
    const sinceMs = performance.now() - spanMs;
    return new Set([...this.#missedAtMs].flatMap(([service, atMs]) => atMs >= sinceMs ? [service] : []));
  }
}
