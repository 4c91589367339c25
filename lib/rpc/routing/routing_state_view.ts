import type { LinkTransport } from "../../net/mod.ts";
import type { Distance, EjectionReason, Health, StrategyName } from "./core/mod.ts";
import type { Pool, PooledConnection, RouteCounters } from "./pool/mod.ts";

/** One instance as one client sees it. Counters count from when it was connected. */
export interface InstanceRoute {
  instance: string;
  release: number | null;
  distance: Distance;
  transport: LinkTransport;
  /** What one more call is expected to take; null before a call was timed. */
  latencyMs: number | null;
  /** This client's calls, and all callers' as far as the instance has said. */
  inFlight: number;
  load: number;
  health: Health;
  breaker: "closed" | "open" | "half-open";
  /** Of an open breaker: why, and when it lets a trial through, in epoch milliseconds. */
  ejectedFor: EjectionReason | null;
  ejectedUntil: number | null;
  ejections: number;
  weight: number;
  /** Whether its release is on trial, and gets a fixed share. */
  isOnTrial: boolean;
  picks: number;
  /** Its part of the picks of all these instances, from 0 to 1. */
  share: number;
  failures: number;
  refusals: number;
}

/** The latency of one method's successful calls. Of very frequent calls some are timed in place of all. */
export interface MethodRoute {
  p50Micros: number;
  p95Micros: number;
  p99Micros: number;
  /** Ascending: the longest duration of a bucket, and how many calls are in it. */
  histogram: [micros: number, calls: number][];
}

/** Where one client sends its calls, and why. */
export interface RouteView {
  service: string;
  strategy: StrategyName;
  /** How many instances run. The client is connected to those in `instances`. */
  listed: number;
  instances: InstanceRoute[];
  /** Instances that it has tried to connect to in vain. */
  unreachable: string[];
  counters: RouteCounters & { calls: number };
  methods: { [name: string]: MethodRoute };
}

/** What a pool knows at this moment. */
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
