import { answerWithin, hashText, MS } from "../../../base/mod.ts";
import type { SiteAdvice } from "../instance_routing_advice.ts";
import type { ReleaseAffinity, RunningRelease } from "../release_affinity.ts";
import type { Endpoint } from "../service_directory.ts";
import type { PooledConnection } from "./connection.ts";
import { type Connector, DIAL_STAGGER_MS } from "./connector.ts";
import type { EndpointSet } from "./endpoint_set.ts";
import type { TrafficStats } from "./traffic_stats.ts";
import { releaseKeyOf } from "./trial_releases.ts";

/** The greatest age of the listing from which `running` answers. */
const LISTING_AGE_MS_MAX = 100 * MS;

/** Tells which releases run, and finds connections for the calls that ask for certain ones. */
export class ReleasePicker {
  /** The advice of each listed release that has answered, by its key. */
  readonly #sites = new Map<string, SiteAdvice | undefined>();
  /** The listed releases that were dialed. Callers wait only for the first dial. */
  readonly #dialed = new Set<string>();
  #survey: Promise<unknown> | undefined;
  #surveyAtMs = -Infinity;

  /** `list` lists the instances into `endpoints`. */
  constructor(
    private readonly endpoints: EndpointSet,
    private readonly connector: Connector,
    private readonly traffic: TrafficStats<PooledConnection>,
    private readonly list: () => Promise<void>,
  ) {}

  /** See `RemoteService.releases`. */
  async running(): Promise<RunningRelease[]> {
    const { endpoints, traffic: { clock } } = this;
    if (clock.now() >= this.#surveyAtMs) {
      this.#surveyAtMs = Infinity;
      // If the directory fails, the last listing stays in use, and the call that follows reports the error.
      const surveyed = Promise.allSettled([this.#greetNewReleases()])
        .then(() => this.#surveyAtMs = clock.now() + LISTING_AGE_MS_MAX);
      this.#survey = answerWithin(surveyed, DIAL_STAGGER_MS);
    }
    await this.#survey;
    this.#learn();
    const listed = [...Map.groupBy(endpoints.listed, releaseKeyOf)];
    const running = listed.filter(([key]) => this.#sites.has(key))
      .map(([key, [first]]) => ({ key, site: this.#sites.get(key), state: this.#stateOf(first!) }));
    const byTag = Map.groupBy(running.filter(({ state }) => state !== "superseded"), ({ site }) => site?.tag);
    endpoints.wantedReleases = byTag.size < 2 ? [] : [...byTag.values()].map((same) => same.map(({ key }) => key));
    const unknown = listed.filter(([key]) => !this.#sites.has(key) && this.missing([key]) !== undefined);
    return [...running, ...unknown.map(([key]): RunningRelease => ({ key, site: undefined, state: "unknown" }))];
  }

  /**
   * Picks a connection to a release that the call asks for. It is `usual`, the balancer's choice, if that is such a
   * connection or if none can answer. Undefined if the instance from `missing` or `missingInstance` has to be dialed first.
   */
  pick(
    affinity: ReleaseAffinity,
    usual: PooledConnection | undefined,
    tried: ReadonlySet<string>,
    keyHash: number | undefined,
  ): PooledConnection | undefined {
    const { keys, instance } = affinity;
    if (this.missingInstance(instance, tried) !== undefined) return undefined;
    const sticky = instance === undefined ? undefined : this.#connectionTo(instance, tried);
    let picked = sticky ?? usual;
    if (sticky === undefined && keys !== undefined && (usual === undefined || !keys.includes(releaseKeyOf(usual)))) {
      const fit = this.endpoints.usable.filter((one) =>
        keys.includes(releaseKeyOf(one)) && !tried.has(one.id) && one.health === "up" && !one.isSilent &&
        !one.isInMaintenance
      );
      if (fit.length > 0) picked = this.traffic.balancer.pickAmong(fit, this.traffic.clock.now(), keyHash);
      else if (this.missing(keys, tried) !== undefined) return undefined;
    }
    if (picked !== undefined) affinity.picked = { key: releaseKeyOf(picked), site: picked.advice.site };
    affinity.stickyInstance = picked?.advice.site?.isSticky && stickyNameOf(picked.globalId ?? picked.id);
    return picked;
  }

  /** The nearest instance of the releases `keys` that has no connection and is worth a dial. */
  missing(keys: readonly string[], tried?: ReadonlySet<string>): Endpoint | undefined {
    return this.endpoints.listed
      .filter((one) =>
        keys.includes(releaseKeyOf(one)) && (one.health ?? "up") === "up" && this.#isWorthDial(one, tried)
      )
      .sort((one, other) => one.distance - other.distance)[0];
  }

  /** The instance that a visitor stays with, if it has no connection and is worth a dial. */
  missingInstance(instance: string | undefined, tried: ReadonlySet<string>): Endpoint | undefined {
    const endpoint = instance === undefined ? undefined : this.#listedAs(instance);
    return endpoint && this.#isWorthDial(endpoint, tried) ? endpoint : undefined;
  }

  /** Forgets the releases that have ended. A service that is removed and deployed again reuses their keys. */
  forgetUnlisted(): void {
    if (this.#survey === undefined) return;
    const keys = new Set(this.endpoints.listed.map(releaseKeyOf));
    for (const key of this.#sites.keys()) if (!keys.has(key)) this.#sites.delete(key);
    for (const key of this.#dialed) if (!keys.has(key)) this.#dialed.delete(key);
  }

  /** Lists the instances, and asks one instance of each unknown release for its advice, unless only one release runs. */
  async #greetNewReleases(): Promise<void> {
    await this.list();
    const keys = new Set(this.endpoints.listed.map(releaseKeyOf));
    this.#learn();
    if (keys.size < 2) return;
    await Promise.all(
      [...keys].filter((key) => !this.#sites.has(key)).map(async (key) => {
        const endpoint = this.missing([key]);
        if (endpoint === undefined) return;
        if (this.#dialed.has(key)) return this.connector.spreadTo(endpoint);
        this.#dialed.add(key);
        await this.connector.reachIfSoon(endpoint);
      }),
    );
  }

  /** Finds a visitor's instance. A degraded one keeps its visitors, because their sessions are nowhere else. */
  #listedAs(instance: string): Endpoint | undefined {
    // A client's first answer may come before it knows the global ids.
    const found = this.endpoints.listed.find(({ id, globalId = id }) =>
      [globalId, id].map(stickyNameOf).includes(instance)
    );
    return found && found.health !== "down" && this.#stateOf(found) !== "superseded" ? found : undefined;
  }

  #connectionTo(instance: string, tried: ReadonlySet<string>): PooledConnection | undefined {
    const id = this.#listedAs(instance)?.id;
    return this.endpoints.usable.find((one) =>
      one.id === id && !tried.has(id) && one.advice.site?.isSticky && !one.isInMaintenance
    );
  }

  #isWorthDial({ id, isSilent }: Endpoint, tried: ReadonlySet<string> | undefined): boolean {
    return !isSilent && !tried?.has(id) && !this.connector.unreachable.has(id, this.traffic.clock.now()) &&
      !this.endpoints.usable.some((connection) => connection.id === id);
  }

  #learn(): void {
    for (const one of this.endpoints.usable) if (one.isListed) this.#sites.set(releaseKeyOf(one), one.advice.site);
  }

  #stateOf(endpoint: Endpoint): RunningRelease["state"] {
    const { releaseGroups, order, kept } = this.endpoints;
    if (releaseGroups.onTrial.includes(endpoint)) return "on trial";
    return endpoint.species === order[0] || kept?.newest?.includes(endpoint.species!) ? "settled" : "superseded";
  }
}

/** A hash, because visitors see it and must not learn a node's id. */
function stickyNameOf(id: string): string {
  return (hashText(id) >>> 0).toString(36);
}
