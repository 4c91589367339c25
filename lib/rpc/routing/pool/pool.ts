import { answerWithin, MS, SECOND } from "../../../base/mod.ts";
import type { LinkTransport } from "../../../net/mod.ts";
import type { RpcClient } from "../../client/mod.ts";
import { TICK_MS } from "../core/mod.ts";
import type { Directory, Endpoint, SearchScope } from "../service_directory.ts";
import type { ReleaseAffinity } from "../release_affinity.ts";
import type { RoutingOptions } from "../routing_options.ts";
import { type Greeted, PooledConnection } from "./connection.ts";
import { Connector } from "./connector.ts";
import { ReleasePicker } from "./release_picker.ts";
import { nodeOf } from "./trial_releases.ts";
import { DOUBT_MS, EndpointSet, listedFirst } from "./endpoint_set.ts";
import { SchemaMismatches, type Species, speciesInOrder, speciesToReach } from "./species_preference.ts";
import { type Clock, TrafficStats } from "./traffic_stats.ts";

/** How often the instances are listed again while calls are made. */
export const REFRESH_MS = 1 * SECOND;
/** A client that is still calling after this long connects to further instances; a single call never does. */
export const SPREAD_AFTER_MS = 100 * MS;
/** If no nearby instance is reached within this time, the pool also searches the other nodes. */
export const NEAR_MS_MAX = 1 * SECOND;
/**
 * The maximum number of dials for one call. It may need several: to ask a canary for its share, to learn the strategy,
 * and to reach a key's owner.
 */
const STEPS_MAX = 4;

/** The settings and dependencies of a `Pool`. */
export interface PoolOptions {
  readonly service: string;
  readonly directory: Directory;
  readonly clock: Clock;
  /** Makes the client of an instance. */
  readonly connect: (endpoint: Endpoint) => Promise<RpcClient>;
  /** The fingerprint of the schema that the caller was compiled against. */
  readonly pinned: Species;
  /** The caller's routing options, which override the service's. */
  readonly routing: RoutingOptions;
}

/** The call for which a connection is needed. */
export interface Need {
  /** The method's name; undefined for a reserved method, which every server answers. */
  readonly method: string | undefined;
  /**
   * Returns the hash of the call's key, if the strategy uses keys. The strategy is known only after an instance has
   * answered.
   */
  keyHash?(): number | undefined;
  readonly options?: { readonly affinity?: ReleaseAffinity };
}

const NONE: ReadonlySet<string> = new Set();

/** The connection pool of one service client. It chooses the connection for each call. */
export class Pool {
  /** Whether an instance was ever reached. */
  wasReached = false;
  readonly traffic: TrafficStats<PooledConnection>;
  readonly endpointSet: EndpointSet;
  readonly releases: ReleasePicker;
  readonly #connector: Connector;
  readonly #closing = new AbortController();
  readonly #mismatches = new SchemaMismatches();
  readonly #finding = new Map<SearchScope, Promise<Endpoint[]>>();
  /**
   * An accumulator that gives a new release on trial its share of the calls. Each call adds that share, and the call
   * that brings the sum to 1 goes to the new release.
   */
  #trialCredit = Math.random();
  #waking: Promise<Endpoint[]> | undefined;
  #tickAt = Infinity;
  #refreshAt = Infinity;
  #isRefreshing = false;
  /** Whether all instances are known: the first call looks only until it has found some. */
  #hasListed = false;
  /** Whether another refresh was requested during the current one. */
  #hasChanged = false;
  /**
   * The schema version that this caller needs, while it is deployed but has no running instance. The next call starts
   * one.
   */
  #asleep: string | undefined;

  /** The name of the service. */
  readonly service: string;

  constructor(private readonly options: PoolOptions) {
    const { service, directory, clock, connect, pinned, routing } = options;
    this.service = service;
    const seed = Math.floor(Math.random() * 2 ** 32);
    const traffic = this.traffic = new TrafficStats<PooledConnection>(clock);
    this.#connector = new Connector({ service, clock, seed, connect, adopt: (...args) => this.#adopt(...args) });
    this.endpointSet = new EndpointSet({ traffic, unreachable: this.#connector.unreachable, seed, pinned, routing });
    this.releases = new ReleasePicker(this.endpointSet, this.#connector, traffic, () => this.#list());
    directory.onChange?.(() => this.#onChanged());
  }

  get isClosed(): boolean {
    return this.#connector.isClosed;
  }

  /** Aborts when the pool is closed. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** The transport of the connections that get calls; "mixed" if they differ, and undefined if there are none. */
  get transport(): LinkTransport | "mixed" | undefined {
    const [first, ...others] = this.traffic.balancer.candidates.map(({ client }) => client.transport);
    return others.every((other) => other === first) ? first : "mixed";
  }

  /**
   * Picks an existing connection for a call of `method` (undefined for a reserved method), excluding the instances in
   * `tried`. Undefined if there is none, or none to the owner of the call's key.
   */
  pick(
    method: string | undefined,
    keyHash?: number,
    tried: ReadonlySet<string> = NONE,
    affinity?: ReleaseAffinity,
  ): PooledConnection | undefined {
    const nowMs = this.tick();
    if (this.#asleep !== undefined) return undefined;
    for (;;) {
      const isPlain = tried.size === 0 && keyHash === undefined && this.endpointSet.trialShare === 0 &&
        this.#mismatches.isEmpty;
      const usual = affinity?.isOutOfTurn
        ? this.traffic.balancer.pickAmong(this.#fitting(method, tried), nowMs, keyHash)
        : isPlain
        ? this.traffic.balancer.pick(nowMs)
        : this.#pickWithCare(method, keyHash, tried, nowMs, affinity?.lot);
      const connection = affinity === undefined ? usual : this.releases.pick(affinity, usual, tried, keyHash);
      if (connection === undefined || !connection.client.draining) return connection;
      this.#drop(connection);
    }
  }

  /** Like `pick`, but only among the connections in shared memory. */
  pickMoved(method: string, keyHash: number | undefined): PooledConnection | undefined {
    const moved = this.#fitting(method, NONE).filter(({ client }) => client.transport === "shm" && !client.draining);
    return this.traffic.balancer.pickAmong(moved, this.traffic.clock.now(), keyHash);
  }

  /**
   * Like `pick`, but discovers and connects to an instance if needed; concurrent callers share the dial. Undefined if
   * all instances are in `tried`, or none has a compatible method. Throws the errors of `Directory.find` and of
   * connecting.
   */
  async acquire(need: Need, tried: ReadonlySet<string> = NONE): Promise<PooledConnection | undefined> {
    const connecting = this.#acquireFrom("near", need, tried);
    const patienceMs = need.options?.affinity?.instance === undefined ? NEAR_MS_MAX : DOUBT_MS;
    const isSilent = await answerWithin(connecting.then(() => false, () => false), patienceMs, () => true);
    // Also try other nodes if connecting to a nearby instance is slow. If no connection attempt is in progress, keep
    // waiting, because the service is still starting.
    if (isSilent && this.#connector.dialing.length > 0) return await this.#acquireBeside(connecting, need, tried);
    const near = await connecting;
    // Search the whole cluster if every nearby instance was tried or has an incompatible schema.
    return near === undefined && tried.size > 0 ? await this.#acquireFrom("everywhere", need, tried) : near;
  }

  /** Whether any running instance is not in `tried`. */
  async listsOthers(tried: ReadonlySet<string>): Promise<boolean> {
    if (!this.#hasListed) await this.#list();
    return this.endpointSet.listed.some(({ id }) => !tried.has(id));
  }

  /**
   * Runs the due pings, ejections and listings, and returns the time. Calls drive it, so an idle client does nothing.
   */
  tick(): number {
    const nowMs = this.traffic.nowMs = this.traffic.clock.now();
    if (nowMs >= this.#tickAt) this.#onTick(nowMs);
    return nowMs;
  }

  /** Records that the caller's signature of `method` is incompatible with the schema behind `connection`. */
  noteMismatch(connection: PooledConnection, method: string): void {
    // Within the caller's own species only a moved parameter misfits, and the species' next release may fit again.
    if (connection.species !== this.options.pinned) this.#mismatches.add(connection.species, method);
  }

  /** Cancels what is in flight; nothing is picked or connected any more. */
  async close(): Promise<void> {
    const greetings = this.#connector.close();
    this.#closing.abort();
    this.endpointSet.retire(() => true);
    await Promise.all([greetings, ...[...this.endpointSet.open].map(({ client }) => client.close())]);
  }

  #pickWithCare(
    method: string | undefined,
    keyHash: number | undefined,
    tried: ReadonlySet<string>,
    nowMs: number,
    trialLot: number | undefined,
  ): PooledConnection | undefined {
    const { balancer } = this.traffic;
    if (keyHash !== undefined && (!this.#hasListed || this.#missingOwner(keyHash, tried) !== undefined)) {
      return undefined;
    }
    const isFirst = tried.size === 0;
    const onTrial = isFirst && method !== undefined ? this.#onTrial(method, keyHash, nowMs, trialLot) : undefined;
    if (onTrial !== undefined) return onTrial;
    const fits = this.#mismatches.isEmpty ||
      this.#mismatches.fitting([this.endpointSet.preferred[0]?.species], method).length > 0;
    if (isFirst && fits) return balancer.pick(nowMs, keyHash);
    return balancer.pickAmong(this.#fitting(method, tried), nowMs, keyHash);
  }

  /**
   * Returns a connection to the release on trial, if this call falls into its share. Calls with the same key always get
   * the same decision.
   */
  #onTrial(
    method: string,
    keyHash: number | undefined,
    nowMs: number,
    trialLot: number | undefined,
  ): PooledConnection | undefined {
    const { onTrial, trialShare, preferred } = this.endpointSet;
    if (onTrial.length === 0 || preferred.length === 0) return undefined;
    const lot = trialLot ?? (keyHash === undefined ? undefined : keyHash % 1024 / 1024);
    if (lot === undefined) this.#trialCredit = this.#trialCredit % 1 + trialShare;
    if ((lot === undefined ? this.#trialCredit : lot + trialShare) < 1) return undefined;
    const fit = onTrial.filter((one) =>
      one.health === "up" && this.#mismatches.fitting([one.species], method).length > 0
    );
    return this.traffic.balancer.pickAmong(fit, nowMs, keyHash);
  }

  /** The owner of a key, if there is no connection to it yet. */
  #missingOwner(keyHash: number | undefined, tried: ReadonlySet<string>): Endpoint | undefined {
    if (keyHash === undefined || !this.traffic.balancer.hasSpare) return undefined;
    const { owners, preferred } = this.endpointSet;
    const nowMs = this.traffic.clock.now();
    const owner = owners.ownerOf(keyHash, (id) => tried.has(id) || this.#connector.unreachable.has(id, nowMs));
    return preferred.some(({ id }) => id === owner?.id) ? undefined : owner;
  }

  /**
   * Returns the connections to instances not in `tried` that have the most preferred schema version that supports
   * `method`.
   */
  #fitting(method: string | undefined, tried: ReadonlySet<string>): readonly PooledConnection[] {
    for (const species of this.#fittingSpecies(this.endpointSet.order, method, tried)) {
      const ofSpecies = this.endpointSet.usable.filter((connection) => connection.species === species);
      if (ofSpecies.length > 0) return listedFirst(ofSpecies.filter(({ id }) => !tried.has(id)));
    }
    return [];
  }

  /**
   * Returns the schema versions to try for `method`. If none is compatible, a first attempt is still made, so that its
   * error explains the mismatch.
   */
  #fittingSpecies(
    order: readonly Species[],
    method: string | undefined,
    tried: ReadonlySet<string>,
  ): readonly Species[] {
    const fitting = this.#mismatches.fitting(order, method);
    return fitting.length === 0 && tried.size === 0 ? order : fitting;
  }

  /** Races the pending dial to nearby instances, which may be busy or hung, against a dial to instances elsewhere. */
  async #acquireBeside(
    near: Promise<PooledConnection | undefined>,
    need: Need,
    tried: ReadonlySet<string>,
  ): Promise<PooledConnection | undefined> {
    const silent = this.#connector.dialing;
    const elsewhere = this.#acquireFrom("everywhere", need, new Set([...tried, ...silent]));
    const connection = await Promise.any([near, elsewhere.then((found) => found ?? near)]).catch(() => near);
    this.#connector.giveUp(silent);
    return connection;
  }

  async #acquireFrom(
    reach: SearchScope,
    need: Need,
    tried: ReadonlySet<string>,
  ): Promise<PooledConnection | undefined> {
    const { counters } = this.traffic;
    this.#connector.refuseIfClosed();
    const beganAt = performance.now();
    const endpoints = await this.#find(reach);
    const foundAt = performance.now();
    counters.findingMs += foundAt - beganAt;
    this.#connector.refuseIfClosed();
    this.#learn(endpoints);
    const affinity = need.options?.affinity;
    // List again to find a release on another node, because the first listing may have only this machine's instances.
    if (this.endpointSet.hasKeptCanary || (affinity?.keys ?? affinity?.instance) !== undefined) await this.#list();
    if (this.#asleep !== undefined) await this.#wake(this.#asleep, tried);
    let reached: PooledConnection | undefined;
    try {
      for (let step = 0; step < STEPS_MAX; step++) {
        const keyHash = need.keyHash?.();
        if (keyHash !== undefined && !this.#hasListed) await this.#list();
        const picked = this.pick(need.method, keyHash, tried, affinity);
        if (picked !== undefined) return picked.weight > 0 ? picked : await this.#insteadOfStandby(picked, need, tried);
        const sticky = this.releases.missingInstance(affinity?.instance, tried);
        const wished = sticky ?? this.releases.missing(affinity?.keys ?? [], tried) ??
          this.#missingOwner(keyHash, tried) ??
          (step === 0 ? this.#unaskedTrial(tried) : undefined);
        if (wished !== undefined) {
          // A visitor who moves loses the session, which is worth a longer wait.
          reached = await this.#connector.reachIfSoon(wished, sticky && DOUBT_MS) ?? reached;
          continue;
        }
        const candidates = this.#toDial(need.method, tried).filter(({ id }) => id !== reached?.id);
        if (candidates.length === 0) break;
        reached = await this.#connector.reachAny(candidates);
      }
    } catch (error) {
      if (reached === undefined) throw error;
    } finally {
      counters.connectingMs += performance.now() - foundAt;
    }
    return reached ?? this.traffic.balancer.pickAmong(this.#fitting(need.method, tried), this.traffic.clock.now());
  }

  /**
   * Starts an instance of the schema version that the caller needs, and connects to it. If no agent can start one, the
   * other versions get the calls.
   */
  async #wake(needed: string, tried: ReadonlySet<string>): Promise<void> {
    const { directory, service } = this.options;
    const waking = this.#waking ??= Promise.resolve(directory.wake?.(service, needed) ?? [])
      .finally(() => this.#waking = undefined);
    const woken = await waking.catch((error: unknown) => {
      // Ignore the error if an instance of that schema is known, because a node's instances keep answering while its
      // agent restarts.
      const { listed, usable } = this.endpointSet;
      if ([...listed, ...usable].some(({ species }) => species === needed)) return [];
      throw error;
    });
    this.#connector.refuseIfClosed();
    const others = this.endpointSet.listed.filter(({ id }) => !woken.some((endpoint) => endpoint.id === id));
    this.endpointSet.learn([...others, ...woken]);
    const untried = woken.filter(({ id }) => !tried.has(id));
    const isConnected = this.endpointSet.usable.some(({ species }) => species === needed);
    if (untried.length > 0 && !isConnected) await this.#connector.reachAny(untried);
    this.#asleep = undefined;
  }

  /**
   * Applies a listing of instances. If the schema version that the caller needs has no running instance, marks it to be
   * started, so that another version does not get its calls.
   */
  #learn(listed: readonly Endpoint[]): void {
    const { endpointSet, options: { directory, service, pinned } } = this;
    const kept = endpointSet.kept = directory.keptSpecies?.(service);
    endpointSet.learn(listed);
    const needed = speciesToReach(listed, pinned, kept);
    const isRunning = listed.some(({ species, isSilent }) => needed.includes(species!) && !isSilent);
    this.#asleep = isRunning ? undefined : needed.at(-1);
  }

  /**
   * Tries to connect to another instance, to avoid using a standby (an instance of weight 0). A weight is that of a
   * whole node, unless the instance is in maintenance.
   */
  async #insteadOfStandby(
    standby: PooledConnection,
    need: Need,
    tried: ReadonlySet<string>,
  ): Promise<PooledConnection> {
    if (!this.#hasListed) await this.#list();
    const { usable } = this.endpointSet;
    const knownNodes = new Set(usable.filter(({ isInMaintenance }) => !isInMaintenance).map(nodeOf));
    const others = this.#toDial(need.method, tried).filter((endpoint) =>
      !knownNodes.has(nodeOf(endpoint)) && !usable.some(({ id }) => id === endpoint.id)
    );
    const other = others.length === 0 ? undefined : await this.#connector.reachAny(others).catch(() => undefined);
    if (other === undefined) return standby;
    if (other.weight > 0) return other;
    // An instance that dismisses its callers leaves the pool again, and must not be dialed for ever.
    return await this.#insteadOfStandby(standby.isInMaintenance ? other : standby, need, new Set([...tried, other.id]));
  }

  /**
   * Returns an instance of a new release that has not yet reported whether it is a canary, or its share of calls. The
   * pool must connect to it before routing a call.
   */
  #unaskedTrial(tried: ReadonlySet<string>): Endpoint | undefined {
    const { releaseGroups: { unasked }, nearTrial, hasKeptCanary } = this.endpointSet;
    return (hasKeptCanary ? unasked : nearTrial).find((endpoint) =>
      unasked.includes(endpoint) && !tried.has(endpoint.id)
    );
  }

  /**
   * Returns the instances to dial: those of the most preferred schema version that supports `method`. A new release on
   * trial is the last resort.
   */
  #toDial(method: string | undefined, tried: ReadonlySet<string>): Endpoint[] {
    const { releaseGroups: { ranked, onTrial }, usable, kept } = this.endpointSet;
    const [species] = this.#fittingSpecies(speciesInOrder(ranked, this.options.pinned, kept), method, tried);
    const trialIds = new Set(onTrial.map(({ id }) => id));
    const settled = ranked.filter((one) => one.species === species && !tried.has(one.id) && !trialIds.has(one.id));
    if (settled.length > 0 || species === undefined) return settled;
    return onTrial.filter(({ id }) => !tried.has(id) && !usable.some((connection) => connection.id === id));
  }

  /** Searches for instances. Concurrent searches with the same scope share one request. */
  #find(reach: SearchScope): Promise<Endpoint[]> {
    let finding = this.#finding.get(reach);
    if (finding === undefined) {
      finding = this.options.directory.find(this.options.service, reach).finally(() => this.#finding.delete(reach));
      this.#finding.set(reach, finding);
    }
    return finding;
  }

  #onTick(nowMs: number): void {
    const { balancer } = this.traffic;
    const { reach } = balancer;
    this.#tickAt = nowMs + TICK_MS;
    for (const connection of balancer.tick(nowMs, this.endpointSet.onTrial)) connection.ping();
    const isDue = nowMs >= this.#refreshAt || balancer.reach !== reach;
    if (isDue && this.endpointSet.usable.length > 0) void this.#refresh();
  }

  /** Lists the instances again and connects to further ones, in the background of the calls that are made. */
  async #refresh(): Promise<void> {
    if (this.#isRefreshing) {
      this.#hasChanged = true;
      return;
    }
    this.#isRefreshing = true;
    this.#hasChanged = false;
    this.#refreshAt = this.traffic.clock.now() + REFRESH_MS;
    try {
      await this.#list();
      // Do not await the dials, which would delay the handling of further changes.
      for (const endpoint of this.endpointSet.endPeriod()) this.#connector.spreadTo(endpoint);
    } catch {
      // If the directory fails, existing connections keep working.
    } finally {
      this.#isRefreshing = false;
    }
    if (this.#hasChanged) await this.#refresh();
  }

  async #list(): Promise<void> {
    const { endpointSet, options: { directory, service } } = this;
    const listed = await directory.list(service).finally(() => this.#hasListed = true);
    endpointSet.usable = endpointSet.usable.filter(({ client }) => !client.draining);
    this.#learn(listed);
    this.releases.forgetUnlisted();
    for (const connection of listed.length > 1 ? endpointSet.usable : []) connection.askServed();
  }

  /**
   * Lists the instances again when the directory changes. New calls normally trigger that, but a caller that only waits
   * for results makes none.
   */
  #onChanged(): void {
    if (!this.isClosed && this.endpointSet.open.size > 0) void this.#refresh();
  }

  #adopt(endpoint: Endpoint, greeted: Greeted): PooledConnection {
    const connection = new PooledConnection(endpoint, greeted, this.traffic);
    const isFirst = this.endpointSet.usable.length === 0;
    this.endpointSet.add(connection);
    if (this.endpointSet.listed.length > 1) connection.askServed();
    this.traffic.counters.connections++;
    this.wasReached = true;
    void connection.client.closed.then(() => {
      this.endpointSet.open.delete(connection);
      if (this.endpointSet.usable.includes(connection)) this.#drop(connection);
    });
    if (isFirst) this.#tickAt = this.#refreshAt = this.traffic.clock.now() + SPREAD_AFTER_MS;
    return connection;
  }

  /** Retires the connection to a departing instance, and makes the next call refresh the listing. */
  #drop(connection: PooledConnection): void {
    this.endpointSet.retire((other) => other === connection);
    this.#tickAt = this.#refreshAt = -Infinity;
  }
}
