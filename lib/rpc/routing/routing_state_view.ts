import type { LinkTransport } from "../../net/mod.ts";
import type { Distance, EjectionReason, Health, StrategyName } from "./core/mod.ts";
import type { Pool, PooledConnection, RouteCounters } from "./pool/mod.ts";

/** One instance as one client sees it. Counters count from when it was connected. */
export interface InstanceRoute {
  instance: string;
  release: number | null;
  distance: Distance;
  transport: LinkTransport;
  /** The expected latency of the next call; null until a call has been timed. */
  latencyMs: number | null;
  /** This client's calls in flight. `load` includes those of other callers, as the instance reports them. */
  inFlight: number;
  load: number;
  health: Health;
  breaker: "closed" | "open" | "half-open";
  /** If the breaker is open: the reason, and the time of the next trial call in epoch milliseconds. */
  ejectedFor: EjectionReason | null;
  ejectedUntil: number | null;
  ejections: number;
  weight: number;
  /** Whether the instance runs a new release that may still be rolled back, and so gets a fixed share of the calls. */
  isOnTrial: boolean;
  picks: number;
  /** The instance's fraction of the picks among the connected instances, from 0 to 1. */
  share: number;
  failures: number;
  refusals: number;
}

/** The latency of one method's successful calls. Very frequent calls are sampled. */
export interface MethodRoute {
  p50Micros: number;
  p95Micros: number;
  p99Micros: number;
  /** The latency histogram in ascending order: each bucket's upper bound, and its number of calls. */
  histogram: [micros: number, calls: number][];
}

/** A snapshot of one client's routing state. */
export interface RouteView {
  service: string;
  strategy: StrategyName;
  /** How many instances run. The client is connected to those in `instances`. */
  listed: number;
  instances: InstanceRoute[];
  /** The instances to which the client has failed to connect. */
  unreachable: string[];
  counters: RouteCounters & { calls: number };
  methods: { [name: string]: MethodRoute };
}

/** Returns a snapshot of a pool's routing state. */
export function viewOf(service: string, { endpointSet, traffic }: Pool): RouteView {
  const nowMs = traffic.clock.now();
  const picks = endpointSet.usable.reduce((sum, connection) => sum + connection.picks, 0);
  const routeOf = (connection: PooledConnection): InstanceRoute => {
    const { name, release = null, distance, client, latency, inFlight, health, breaker, weight } = connection;
    const load = connection.load;
    return {
      instance: name,
      release,
      distance,
      transport: client.transport,
      latencyMs: latency.samples === 0 ? null : Math.max(latency.meanMs, connection.expectedMs(nowMs)),
      inFlight,
      load: Math.round(load),
      health,
      breaker: breaker.state,
      ejectedFor: breaker.reason ?? null,
      ejectedUntil: breaker.state === "open" ? Math.round(Date.now() + breaker.openUntilMs - nowMs) : null,
      ejections: breaker.openings,
      weight,
      isOnTrial: endpointSet.onTrial.includes(connection),
      picks: connection.picks,
      share: picks === 0 ? 0 : connection.picks / picks,
      failures: connection.failures,
      refusals: connection.refusals,
    };
  };
  const methods = [...traffic.methods].map(([name, { all }]): [string, MethodRoute] => [name, {
    p50Micros: all.percentileMicros(0.5),
    p95Micros: all.percentileMicros(0.95),
    p99Micros: all.percentileMicros(0.99),
    histogram: all.buckets(),
  }]);
  return {
    service,
    strategy: endpointSet.policy.strategy,
    listed: endpointSet.listed.length,
    instances: endpointSet.usable.map(routeOf).sort((a, b) =>
      a.instance.localeCompare(b.instance, "en", { numeric: true })
    ),
    unreachable: endpointSet.unreached,
    counters: { calls: traffic.calls, ...traffic.counters },
    methods: Object.fromEntries(methods),
  };
}
