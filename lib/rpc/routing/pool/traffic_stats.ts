import { Balancer, RetryBudget, STRATEGIES, type TrackedInstance } from "../core/mod.ts";
import { DEFAULTS } from "../routing_options.ts";
import { MethodLatency } from "./method_latency.ts";

/** The maximum number of methods whose latencies are kept, because a hostile schema can have any number. */
const METHODS_MAX = 256;

/** A client's counters of retries, hedges and other extra work since it was created. */
export interface RouteCounters {
  /** The attempts made after an instance refused a call, failed it, or died during it. */
  retries: number;
  /** The number of calls resent because their instance drained before starting them, or had an incompatible schema. */
  reroutes: number;
  hedges: number;
  /** Hedges whose answer came first. */
  hedgesWon: number;
  /** Retries that were left out because the budget was used up. */
  retriesDenied: number;
  /** Calls that were not sent because their deadline could not be met. */
  hopeless: number;
  injectedDelays: number;
  injectedErrors: number;
  pings: number;
  connections: number;
  /** The total time that calls have waited for a listing, and for a connection. */
  findingMs: number;
  connectingMs: number;
}

/** A clock in milliseconds of `performance.now`, which may lag slightly. */
export interface Clock {
  now(): number;
}

/** A client's balancer, latencies and counters, shared by all its connections. */
export class TrafficStats<Connection extends TrackedInstance> {
  readonly balancer = new Balancer<Connection>(STRATEGIES[DEFAULTS.strategy], Math.random);
  readonly methods = new Map<string, MethodLatency>();
  readonly counters: RouteCounters = {
    retries: 0,
    reroutes: 0,
    hedges: 0,
    hedgesWon: 0,
    retriesDenied: 0,
    hopeless: 0,
    injectedDelays: 0,
    injectedErrors: 0,
    pings: 0,
    connections: 0,
    findingMs: 0,
    connectingMs: 0,
  };
  /** The time on `clock` at which the client last picked an instance for a call. */
  nowMs = 0;
  /** When a call of any method last missed its deadline. */
  missedAtMs = -Infinity;
  readonly #budget = new RetryBudget();

  constructor(readonly clock: Clock) {}

  /** The number of first attempts. */
  get calls(): number {
    const { retries, reroutes, hedges } = this.counters;
    return Math.max(0, this.balancer.picks - retries - reroutes - hedges);
  }

  /** Takes a token for a retry or a hedge, if one is left. */
  mayRepeat(): boolean {
    return this.#budget.take(this.calls, this.clock.now());
  }

  /** Returns a method's latency statistics, creating them if needed; undefined beyond `METHODS_MAX`. */
  latencyOf(method: string): MethodLatency | undefined {
    let latency = this.methods.get(method);
    if (latency === undefined && this.methods.size < METHODS_MAX) {
      this.methods.set(method, latency = new MethodLatency());
    }
    return latency;
  }
}
