import { SECOND } from "../../../base/mod.ts";
import { STRATEGIES, SUBSET_MAX, subsetFor, subsetOf } from "../core/mod.ts";
import type { Endpoint, KeptSpecies } from "../service_directory.ts";
import { DEFAULTS, type RoutingOptions, type RoutingPolicy } from "../routing_options.ts";
import type { PooledConnection } from "./connection.ts";
import { KeyOwners } from "./hash_key_owners.ts";
import { type ReleaseGroups, releaseKeyOf, TrialReleases } from "./trial_releases.ts";
import { type Species, speciesInOrder } from "./species_preference.ts";
import type { TrafficStats } from "./traffic_stats.ts";
import type { UnreachableInstances } from "./unreachable_instances.ts";

/**
 * The ping timeout for a remote instance that has disappeared from the listing, or whose machine is suspected to be
 * down. Without the ping, calls to a dead instance would wait 15 s for the transport's timeout.
 */
export const DOUBT_MS = 3 * SECOND;

/** The settings and dependencies of an `EndpointSet`. */
export interface EndpointSetOptions {
  readonly traffic: TrafficStats<PooledConnection>;
  readonly unreachable: UnreachableInstances;
  /** See `SubsetOptions.seed`. */
  readonly seed: number;
  /** The fingerprint of the schema that the caller was compiled against. */
  readonly pinned: Species;
  /** The caller's own routing options. */
  readonly routing: RoutingOptions;
}

/**
 * Tracks a service's listed instances and open connections, and decides which connections are wanted. It does not
 * connect itself.
 */
export class EndpointSet {
  /** The instances that ran when they were last listed. */
  listed: readonly Endpoint[] = [];
  releaseGroups: ReleaseGroups = { onTrial: [], settled: [], ranked: [], unasked: [], canary: undefined };
  /** Connections that take new calls. */
  usable: readonly PooledConnection[] = [];
  /**
   * The usable connections that the balancer picks from: those with the preferred schema version, except to a new
   * release that is still on trial.
   */
  preferred: readonly PooledConnection[] = [];
  /**
   * The usable connections to a new release that is on trial and may still be rolled back. `trialShare` is the fraction
   * of calls that they get.
   */
  onTrial: readonly PooledConnection[] = [];
  trialShare = 0;
  /** The listed instances of a new release on trial that are near enough for this caller. */
  nearTrial: readonly Endpoint[] = [];
  /** The schema fingerprints of the listed and connected instances, most preferred first. */
  order: readonly Species[] = [];
  /** The schema versions and the canary that the cluster runs for this service, as of the last listing. */
  kept: KeptSpecies | undefined;
  /** Groups of release keys that calls may ask for. Each group keeps connections, however far away it runs. */
  wantedReleases: readonly (readonly string[])[] = [];
  policy: RoutingPolicy = DEFAULTS;
  /** Whether the policy delays calls or fails them on purpose. */
  injectsFaults = false;
  /**
   * Whether the routing policy sets no routing key or priority and injects no faults, so that calls can be sent
   * unchanged.
   */
  isPlain = true;
  readonly owners = new KeyOwners();
  /** All open connections, including retired ones that are finishing their calls. */
  readonly open = new Set<PooledConnection>();
  readonly #releases = new TrialReleases();
  /** The listed instances with the preferred schema version, except those of a new release that is still on trial. */
  #best: readonly Endpoint[] = [];

  constructor(private readonly options: EndpointSetOptions) {
    this.#follow({});
  }

  /**
   * Whether the cluster is running a canary release of the service. The pool must then connect to the canary, however
   * far away, to learn its share of the calls.
   */
  get hasKeptCanary(): boolean {
    return this.kept?.canary !== undefined;
  }

  /** Whether the balancing strategy chooses each call's instance by the call's routing key. */
  get isKeyed(): boolean {
    return this.options.traffic.balancer.kind.scope === "owners";
  }

  /** The names of the listed instances whose last connection could not be made. */
  get unreached(): string[] {
    return this.listed.filter(({ id }) => this.options.unreachable.has(id, -Infinity)).map(({ id, name = id }) => name);
  }

  get #subset(): number {
    return this.policy.subset ?? subsetFor(this.options.traffic.balancer.kind);
  }

  /** Applies a new listing of the instances. */
  learn(endpoints: readonly Endpoint[]): void {
    this.listed = endpoints;
    const listed = new Map(endpoints.map((endpoint) => [endpoint.id, endpoint]));
    for (const connection of this.open) this.#learnOf(connection, listed.get(connection.id));
    this.sort();
  }

  /** Adds a connection, replacing any older one to the same instance. */
  add(connection: PooledConnection): void {
    const others = this.usable.filter(({ id }) => id !== connection.id);
    // Allow `#subset` connections for each of the four distances (machine, zone, region, elsewhere), and as many again
    // for instances that the balancer has ejected.
    const connectionsMax = this.isKeyed ? SUBSET_MAX : 8 * this.#subset;
    if (others.length >= connectionsMax) others.sort((a, b) => b.lastPick - a.lastPick).length = connectionsMax - 1;
    this.usable = [...others, connection];
    this.open.add(connection);
    this.#releases.learn(connection, connection.advice);
    this.sort();
  }

  /**
   * Gives no more calls to some connections. Each is closed at the end of a period in which it has nothing in flight: a caller
   * that has just picked it may still call.
   */
  retire(isRetired: (connection: PooledConnection) => boolean): void {
    this.usable = this.usable.filter((connection) => !isRetired(connection));
    this.sort();
  }

  /**
   * Reviews the connections periodically: closes the retired connections that are idle, and retires those that are no
   * longer needed. Returns the instances to connect to.
   */
  endPeriod(): Endpoint[] {
    const nowMs = this.options.traffic.clock.now();
    for (const connection of this.open) {
      if (!this.usable.includes(connection) && connection.inFlight === 0) void connection.client.close();
    }
    const wanted = this.#wanted(nowMs);
    const settled = new Set(this.usable.filter((one) => one.isListed && !one.isDetour(nowMs)).map(({ id }) => id));
    const missing = wanted.filter(({ id }) => !settled.has(id));
    const wantedIds = new Set(wanted.map(({ id }) => id));
    const isReplaced = (connection: PooledConnection): boolean =>
      missing.length === 0 && !this.isKeyed && !connection.advice.site?.isSticky && this.preferred.includes(connection);
    this.retire((connection) => {
      const wasUnused = connection.endPeriod();
      return wanted.length > 0 && !wantedIds.has(connection.id) && (wasUnused || isReplaced(connection));
    });
    return missing;
  }

  /** Decides anew which connections get calls. */
  sort(): void {
    const { traffic, pinned } = this.options;
    const releaseGroups = this.releaseGroups = this.#releases.group(this.listed, this.kept?.canary);
    for (const connection of this.usable) connection.isAlone = this.listed.length < 2;
    const trialIds = new Set(releaseGroups.onTrial.map(({ id }) => id));
    const settled = this.usable.filter(({ id }) => !trialIds.has(id));
    this.order = speciesInOrder([...releaseGroups.ranked, ...settled], pinned, this.kept);
    const connected = this.order.find((species) => settled.some((connection) => connection.species === species));
    this.preferred = listedFirst(settled.filter(({ species }) => species === connected));
    const [best] = speciesInOrder(releaseGroups.ranked, pinned, this.kept);
    this.#best = releaseGroups.settled.filter(({ species }) => species === best);
    const advisers = this.preferred.length > 0 ? this.preferred : this.usable;
    if (advisers.length > 0) this.#follow(mostAdvised(advisers));
    this.#sortTrial();
    if (this.isKeyed) this.owners.update(this.#best);
    const nowMs = traffic.clock.now();
    traffic.balancer.update(this.preferred, this.#spare(nowMs), nowMs);
  }

  /** Applies the service's routing options. */
  #follow(advised: RoutingOptions | undefined): void {
    const policy = this.policy = { ...DEFAULTS, ...advised, ...this.options.routing };
    this.options.traffic.balancer.use(STRATEGIES[policy.strategy]);
    this.injectsFaults = policy.injectDelayMs > 0 || policy.injectError !== undefined;
    this.isPlain = !this.injectsFaults && !this.isKeyed && policy.priority === undefined;
  }

  /**
   * Computes the share of calls for a new release on trial. Unless it is a canary, nearby callers give it its
   * round-robin share. A cluster-wide canary gets its share from all callers of the schema version that it replaces.
   */
  #sortTrial(): void {
    const { onTrial, canary, replacedSpecies } = this.releaseGroups;
    const best = this.#best[0]?.species;
    const near = this.nearTrial = replacedSpecies === undefined
      ? this.#near(onTrial).filter(({ species }) => canary !== undefined || species === best)
      : replacedSpecies === best
      ? onTrial
      : [];
    const ids = new Set(near.map(({ id }) => id));
    this.onTrial = this.usable.filter(({ id }) => ids.has(id));
    this.trialShare = near.length === 0 ? 0 : canary ?? near.length / (near.length + this.#near(this.#best).length);
  }

  /** Returns the endpoints that are near enough for the strategy. */
  #near(endpoints: readonly Endpoint[]): Endpoint[] {
    const nearest = this.#best.reduce((least: number, { distance }) => Math.min(least, distance), Infinity);
    const farthest = Math.max(nearest, this.options.traffic.balancer.reach ?? Infinity);
    return endpoints.filter(({ distance }) => distance <= farthest);
  }

  /**
   * Returns, for each distance, the number of instances with the preferred schema version that could still be connected
   * to.
   */
  #spare(nowMs: number): number[] {
    const connected = new Set(this.preferred.map(({ id }) => id));
    const spare = [0, 0, 0, 0];
    for (const { id, distance } of this.#best) {
      if (!connected.has(id) && !this.options.unreachable.has(id, nowMs)) spare[distance]!++;
    }
    return spare;
  }

  /**
   * Returns the instances that this caller should connect to: its subset of those with the preferred schema version,
   * and of those of a new release on trial.
   */
  #wanted(nowMs: number): Endpoint[] {
    const { seed, unreachable, traffic: { balancer: { reach } } } = this.options;
    const spent = new Set(this.usable.filter(({ isSpent }) => isSpent).map(({ id }) => id));
    const choose = (endpoints: readonly Endpoint[], size: number): Endpoint[] => {
      const reachable = endpoints.filter(({ id }) => !unreachable.has(id, nowMs));
      return subsetOf(reachable, { seed, size, reach }, ({ id }) => spent.has(id));
    };
    const { unasked: all } = this.releaseGroups;
    const unasked = this.hasKeptCanary ? all : this.#near(all);
    const subset = this.#subset;
    const askedFor = this.wantedReleases.flatMap((keys) =>
      choose(this.listed.filter((one) => keys.includes(releaseKeyOf(one))), subset)
    );
    return [
      ...new Set([
        ...choose(this.#best, subset),
        ...choose(this.nearTrial, subset),
        ...choose(unasked, 1),
        ...askedFor,
      ]),
    ];
  }

  #learnOf(connection: PooledConnection, endpoint: Endpoint | undefined): void {
    const { isListed: wasListed, isSilent: wasSilent } = connection;
    // An instance with the same name but a new address is a different process.
    connection.isListed = endpoint !== undefined && endpoint.place === connection.place;
    connection.isSilent = endpoint?.isSilent ?? false;
    connection.fasterTransport = endpoint?.fasterTransport ?? connection.fasterTransport;
    connection.globalId = endpoint?.globalId ?? connection.globalId;
    connection.list(endpoint?.health, endpoint?.load);
    connection.estimateTrip(endpoint?.rttMs);
    const isGone = wasListed && !connection.isListed;
    const hasFallenSilent = !wasSilent && connection.isSilent;
    // A local instance needs no ping: its socket closes when it ends.
    if (connection.distance === 0) return;
    if (isGone || hasFallenSilent) connection.client.doubt(DOUBT_MS);
    else if (connection.isListed && !connection.isSilent) connection.client.believe();
    // The instance is draining or dead. If there are others, it gets no more calls.
    if (isGone && this.listed.length > 0) this.usable = this.usable.filter((other) => other !== connection);
  }
}

/**
 * Returns the routing options that most instances advertise, since nodes may run different releases. In a tie, the
 * latest win.
 */
function mostAdvised(connections: readonly PooledConnection[]): RoutingOptions | undefined {
  const groups = [...Map.groupBy(connections, ({ advice }) => JSON.stringify(advice.options)).values()];
  return groups.reduce((most, group) => group.length >= most.length ? group : most)[0]!.advice.options;
}

/**
 * Returns the connections whose instances are in the service's current listing, or all connections if there are no such
 * connections.
 */
export function listedFirst(connections: readonly PooledConnection[]): readonly PooledConnection[] {
  const listed = connections.filter(({ isListed }) => isListed);
  return listed.length > 0 ? listed : connections;
}
