import type { UserServices } from "../cluster/mod.ts";

/** The names come from the errors of methods. */
const MISSES_MAX = 256;

/** The requests for one service that got one HTTP status. */
export interface RequestCount {
  /** Empty for names that are no service of the cluster: a client must not make series without bound. */
  readonly service: string;
  readonly status: number;
  readonly count: number;
}

/** Counts the requests for calls, also the ones that reach no instance and are in no worker's figures. */
export class RequestCounter {
  readonly #counts = new Map<string, Map<number, number>>();
  readonly #missedAtMs = new Map<string, number>();

  constructor(private readonly services: Pick<UserServices, "names">) {}

  get counts(): RequestCount[] {
    return [...this.#counts].flatMap(([service, own]) =>
      [...own].map(([status, count]) => ({ service, status, count }))
    );
  }

  onAnswer(name: string, status: number): void {
    // The view may not have a service yet that has just answered.
    const service = this.#counts.has(name) || status < 300 || this.services.names.has(name) ? name : "";
    const own = this.#counts.get(service) ?? this.#counts.set(service, new Map()).get(service)!;
    own.set(status, (own.get(status) ?? 0) + 1);
  }

  /** A request has failed because this service does not run. */
  onMiss(service: string): void {
    this.#missedAtMs.delete(service);
    this.#missedAtMs.set(service, performance.now());
    if (this.#missedAtMs.size > MISSES_MAX) this.#missedAtMs.delete(this.#missedAtMs.keys().next().value!);
  }

  /** The services that requests have missed within the last `spanMs`. */
  missed(spanMs: number): Set<string> {
    const sinceMs = performance.now() - spanMs;
    return new Set([...this.#missedAtMs].flatMap(([service, atMs]) => atMs >= sinceMs ? [service] : []));
  }
}
