import { COMMAND_SERVICE, setBounded } from "../../../base/mod.ts";
import { SPECIES_CALLERS_MAX } from "../../../cluster/mod.ts";

/** The counters of one process, since its start. */
export interface CallSample {
  readonly pid: number;
  readonly species: string;
  readonly uptimeMs: number;
  readonly calls: number;
  readonly errors: number;
  /** See `ServerStats`. */
  readonly waitingCallers?: readonly string[];
  /** The calls by calling service. `service` is empty for commands and scripts. */
  readonly callers: readonly { readonly service: string; readonly calls: number }[];
}

/** The call counts of one species (API version) of a service on one node. */
export interface SpeciesCalls {
  readonly species: string;
  readonly calls: number;
  readonly errors: number;
  readonly callers: { service: string; agoMs: number }[];
}

interface Entry {
  calls: number;
  errors: number;
  /** The time of each caller's last call. */
  readonly callers: Map<string, number>;
}

/**
 * Adds up the calls of each species of a service on this node, including instances that have exited. Times are
 * monotonic.
 */
export class SpeciesCallTable {
  readonly #entries = new Map<string, Entry>();
  readonly #samples = new Map<number, CallSample>();

  /** Calls from before `sinceMs` do not count. */
  constructor(readonly sinceMs: number) {}

  /** The calls of a process at its last sample; undefined before the first. */
  callsOf(pid: number): number | undefined {
    return this.#samples.get(pid)?.calls;
  }

  add(sample: CallSample, nowMs: number): void {
    const isOlder = nowMs - sample.uptimeMs < this.sinceMs;
    const before = this.#samples.get(sample.pid) ??
      (isOlder ? sample : { calls: 0, errors: 0, callers: [] });
    // Ignore an outdated sample: two requests to one process may be answered out of order.
    if (sample.calls < before.calls) return;
    this.#samples.set(sample.pid, sample);
    const entry = this.#entries.get(sample.species) ?? { calls: 0, errors: 0, callers: new Map() };
    this.#entries.set(sample.species, entry);
    entry.calls += sample.calls - before.calls;
    entry.errors += Math.max(sample.errors - before.errors, 0);
    for (const { service, calls } of sample.callers) {
      const hasCalled = sample.waitingCallers?.includes(service) ||
        calls > (before.callers.find((one) => one.service === service)?.calls ?? 0);
      if (hasCalled) setBounded(entry.callers, service || COMMAND_SERVICE, nowMs, SPECIES_CALLERS_MAX);
    }
  }

  /** Forgets the processes that have ended. Their calls stay. */
  keepOnly(pids: readonly number[]): void {
    for (const pid of this.#samples.keys()) if (!pids.includes(pid)) this.#samples.delete(pid);
  }

  of(species: string, nowMs: number): SpeciesCalls {
    const { calls = 0, errors = 0, callers = [] } = this.#entries.get(species) ?? {};
    return {
      species,
      calls,
      errors,
      callers: [...callers].map(([service, atMs]) => ({ service, agoMs: nowMs - atMs })),
    };
  }
}
