import { Balancer, RetryBudget, STRATEGIES } from "../core/mod.ts";
import { DEFAULTS } from "../routing_options.ts";
import type { PooledConnection } from "./connection.ts";
import { MethodLatency } from "./method_latency.ts";

/** Latencies are kept for so many methods: a hostile schema may have any number. */
const METHODS_MAX = 256;

/** What a client has done beside first attempts, since it was made. */
export interface RouteCounters {
  /** Attempts after one that an instance refused, failed or took with it when it ended. */
  retries: number;
  /** Calls that were sent anew because their instance drained before it began them, or had another species. */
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
  /** Time that calls have waited for a listing, and for a connection. */
  findingMs: number;
  connectingMs: number;
}

/** Milliseconds of `performance.now`, perhaps some too few. */
export interface Clock {
  now(): number;
}

/** What one client has learned from its calls, over all its connections. */
export class TrafficStats {
  readonly balancer = new Balancer<PooledConnection>(STRATEGIES[DEFAULTS.strategy], Math.random);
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
  /** What the clock said at the last pick. */
  nowMs = 0;
  /** When a call of any method last missed its deadline. */
  missedAtMs = -Infinity;
  readonly #budget = new RetryBudget();

  constructor(readonly clock: Clock) {}

  /** First attempts. */
  get calls(): number {
    const { retries, reroutes, hedges } = this.counters;
    return Math.max(0, this.balancer.picks - retries - reroutes - hedges);
  }

  /** Takes a token for a retry or a hedge, if one is left. */
  mayRepeat(): boolean {
    return this.#budget.take(this.calls, this.clock.now());
  }

  /** Undefined when too many methods have latencies already. */
  latencyOf(method: string): MethodLatency | undefined {
    let latency = this.methods.get(method);
    if (latency === undefined && this.methods.size < METHODS_MAX) {
      this.methods.set(method, latency = new MethodLatency());
    }
    return latency;
  }
}
