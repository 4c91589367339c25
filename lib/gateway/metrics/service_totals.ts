import type { ProcessReading } from "../../service/agent_api/mod.ts";
import { MINUTE } from "../../base/mod.ts";
import { type Increase, Increases } from "../../service/inspect/mod.ts";
import type { NodeReport } from "../poller/mod.ts";

/** The upper bounds of the latency histogram's buckets, from 1 µs to 67 s. One more bucket counts longer calls. */
export const BOUNDS_MICROS: readonly number[] = Array.from({ length: 14 }, (_, step) => 4 ** step);
/** A service that neither runs nor is deployed keeps its series for this long. */
export const FORGET_MS = 60 * MINUTE;

/** The calls of one method that ended with one code. */
export interface OutcomeCounters {
  readonly method: string;
  readonly code: string;
  /** The call count of each bucket in `BOUNDS_MICROS`, and of longer calls. Not cumulative. */
  readonly counts: number[];
  sumMicros: number;
}

/** Everything that the instances of a service have done on this node. */
export interface ServiceCounters {
  readonly service: string;
  calls: number;
  errors: number;
  cpuMs: number;
  restarts: number;
  /** The counters of each outcome, keyed by "CODE METHOD". */
  readonly outcomes: { [outcome: string]: OutcomeCounters };
}

/** The totals in a form that JSON can carry. */
export interface TotalsState {
  readonly accounts: readonly ServiceCounters[];
  /**
   * The last counter readings of each process, which `accounts` already includes. `restarts` has the same for restart
   * counts.
   */
  readonly readings: readonly ProcessReading[];
  readonly restarts: readonly (readonly [instance: string, count: number])[];
}

/** Accumulates counters per service that never decrease, even when processes exit. Times are monotonic. */
export class ServiceTotals {
  readonly #accounts: Map<string, { account: ServiceCounters; seenAtMs: number }>;
  readonly #increases: Increases;
  #restarts: ReadonlyMap<string, number>;

  constructor(
    nowMs: number,
    { accounts, readings, restarts }: TotalsState = { accounts: [], readings: [], restarts: [] },
  ) {
    this.#accounts = new Map(accounts.map((account) => [account.service, { account, seenAtMs: nowMs }]));
    this.#increases = new Increases(readings, nowMs);
    this.#restarts = new Map(restarts);
  }

  /** The counters of all services, sorted by name. */
  get accounts(): ServiceCounters[] {
    return [...this.#accounts.values()].map(({ account }) => account).sort((a, b) => a.service < b.service ? -1 : 1);
  }

  get state(): TotalsState {
    return { accounts: this.accounts, readings: this.#increases.known, restarts: [...this.#restarts] };
  }

  /** Adds the increases in a node's report. `ended` has the final readings of exited processes. */
  enter({ readings, services, instances }: NodeReport, ended: readonly ProcessReading[], nowMs: number): void {
    for (const { name } of services) this.#account(name, nowMs);
    for (const increase of this.#increases.since([...readings, ...ended], nowMs)) {
      add(this.#account(increase.service, nowMs), increase);
    }
    for (const { service, instance, restarts } of instances) {
      this.#account(service, nowMs).restarts += Math.max(0, restarts - (this.#restarts.get(instance) ?? 0));
    }
    // Keep the known restart counts while the agent is down, because it reports the same counts when it returns.
    if (services.length > 0) this.#restarts = new Map(instances.map(({ instance, restarts }) => [instance, restarts]));
    for (const [service, { seenAtMs }] of this.#accounts) {
      if (nowMs - seenAtMs > FORGET_MS) this.#accounts.delete(service);
    }
  }

  #account(service: string, nowMs: number): ServiceCounters {
    const account = this.#accounts.get(service)?.account ??
      { service, calls: 0, errors: 0, cpuMs: 0, restarts: 0, outcomes: {} };
    this.#accounts.set(service, { account, seenAtMs: nowMs });
    return account;
  }
}

function add(account: ServiceCounters, { calls, errors, cpuMs, outcomes }: Increase): void {
  account.calls += calls;
  account.errors += errors;
  account.cpuMs += cpuMs;
  for (const { method, code, durations } of outcomes) {
    const outcome = account.outcomes[`${code} ${method}`] ??= {
      method,
      code,
      counts: new Array<number>(BOUNDS_MICROS.length + 1).fill(0),
      sumMicros: 0,
    };
    outcome.sumMicros += durations.sumMicros;
    for (const [bucket, upper] of durations.upperMicros.entries()) {
      // Compare with `<`, because a worker counts whole microseconds: its bucket that ends at 3 has all calls below 4
      // µs.
      const at = BOUNDS_MICROS.findIndex((bound) => upper < bound);
      outcome.counts[at === -1 ? BOUNDS_MICROS.length : at]! += durations.counts[bucket]!;
    }
  }
}
