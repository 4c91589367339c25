import { SECOND } from "../../lib/base/mod.ts";
import {
  Balancer,
  STRATEGIES,
  type StrategyKind,
  subsetFor,
  subsetOf,
  TICK_MS,
  TrackedInstance,
} from "../../lib/rpc/routing/core/mod.ts";
import type { Random, Timeline } from "../../lib/base/sim/mod.ts";
import type { SimulatedServer } from "./simulated_server.ts";

/** By distance, the way there and back. */
export const ROUND_TRIP_MS = [0, 0.4, 2, 50];
/** How often a caller lists the instances. */
const LIST_MS = 1 * SECOND;

/** Where a caller is. */
export interface Environment {
  readonly servers: readonly SimulatedServer[];
  readonly timeline: Timeline;
  readonly chance: Random;
  readonly zone: number;
}

/** A call that has been given to a server. */
export interface Placed {
  readonly server: SimulatedServer;
  /** `report` is what the server's answer said; undefined when the caller gave up. */
  end(isFailure: boolean, tookMs: number, report: { inFlight: number; latencyMs: number } | undefined): void;
}

/** Places one client's calls; undefined when it knows no server. */
export type Caller = () => Placed | undefined;

/** Every strategy of the product, as a pool drives it: with subsets, pings, breakers and ejection. */
export const OURS: ReadonlyMap<string, (around: Environment) => Caller> = new Map(
  Object.entries(STRATEGIES).map(([name, kind]) => [name, (around) => routedCaller(kind, around)]),
);

class Connection extends TrackedInstance {
  readonly startedAtMs: number;

  constructor(readonly server: SimulatedServer, zone: number) {
    super(server.id, server.distanceFrom(zone));
    this.startedAtMs = server.startedAtMs;
  }

  get isLost(): boolean {
    return this.server.mode === "gone" || this.server.startedAtMs !== this.startedAtMs;
  }
}

function routedCaller(kind: StrategyKind, { servers, timeline, chance, zone }: Environment): Caller {
  const balancer = new Balancer<Connection>(kind, chance.next);
  const seed = chance.integer(0, 2 ** 31);
  let connections = new Map<string, Connection>();
  let listedAtMs = -Infinity;
  let tickedAtMs = -Infinity;
  let listedReach: number | undefined;

  const greet = (connection: Connection): Connection => {
    const { server } = connection;
    connection.describe({ weight: 1, uptimeMs: timeline.now - server.startedAtMs, cpu: server.cpu }, timeline.now);
    connection.report(server.inFlight, server.latencyMs, timeline.now);
    return connection;
  };
  const list = (): void => {
    const listed = servers.filter(({ id, mode }) => mode !== "gone" && (mode !== "stalled" || connections.has(id)))
      .map((server) => ({ id: server.id, distance: server.distanceFrom(zone), server }));
    const size = kind.scope === "owners" ? Infinity : subsetFor(kind);
    const wanted = subsetOf(
      listed,
      { seed, size, reach: balancer.reach },
      ({ id }) => connections.get(id)?.isSpent === true,
    );
    connections = new Map(wanted.map(({ id, server }) => {
      const known = connections.get(id);
      return [id, known === undefined || known.isLost ? greet(new Connection(server, zone)) : known];
    }));
    const spare = [0, 0, 0, 0];
    for (const { id, distance } of listed) if (!connections.has(id)) spare[distance]!++;
    balancer.update([...connections.values()], spare, timeline.now);
    listedAtMs = timeline.now;
    listedReach = balancer.reach;
  };
  const ping = (connection: Connection): void =>
    timeline.after(ROUND_TRIP_MS[connection.distance]!, () => {
      if (connection.server.mode !== "stalled") balancer.pong(greet(connection), timeline.now);
    });

  return () => {
    const { now } = timeline;
    if (now - tickedAtMs >= TICK_MS) {
      tickedAtMs = now;
      balancer.tick(now).forEach(ping);
    }
    if (now - listedAtMs >= LIST_MS || balancer.reach !== listedReach) list();
    const keyHash = chance.integer(0, 2 ** 32 - 1);
    let picked = balancer.pick(now, keyHash);
    if (picked?.isLost) {
      list();
      picked = balancer.pick(now, keyHash);
    }
    if (picked === undefined) return undefined;
    const connection = picked;
    balancer.begin(connection, now);
    return {
      server: connection.server,
      end(isFailure, tookMs, report) {
        balancer.end(connection, isFailure ? "failed" : "served", timeline.now);
        if (report !== undefined) connection.report(report.inFlight, report.latencyMs, timeline.now);
        if (!isFailure || report === undefined) connection.measure(tookMs, timeline.now);
      },
    };
  };
}
