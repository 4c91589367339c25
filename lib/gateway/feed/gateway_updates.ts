import { alignedDelayMs, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import type {
  AgentMethods,
  CatalogInstance,
  CertificateSet,
  GatewayCluster,
  GatewayReport,
  GatewayUpdate,
  HttpSite,
  PortRoute,
  PublicGateway,
  PublicZone,
  SiteRules,
} from "../../service/agent_api/mod.ts";

/** How often the state is read without a notification. This node's instances change without one. */
const RECHECK_MS = 1 * SECOND;
/** The longest time between two updates. */
export const KEEPALIVE_MS = 2 * SECOND;

/** Where the state of a gateway comes from. */
export interface FeedSource extends Pick<AgentMethods, "members" | "discover" | "watch"> {
  services(): Promise<GatewayCluster["services"]>;
  /** If it throws, the gateway keeps the sites that it has. */
  sites(): Promise<HttpSite[]>;
  /** Like `sites`. */
  ports(): Promise<PortRoute[]>;
  /** Like `ports`. */
  rules(): Promise<SiteRules[]>;
  /** Returns null if the gateway has loaded the current certificates. */
  certificates(gateway: PublicGateway, loaded: string): Promise<CertificateSet | null>;
  /** Like `sites`. Returns null if no name is delegated. */
  zone(report: GatewayReport): Promise<PublicZone | null>;
  /** These notify when the sites, the zone or the certificates may have changed. */
  readonly changes: readonly Notifier[];
}

/** See `GatewayFeedApi.feedGateway`. Ends at once when `signal` aborts. Throws if the cluster cannot be read. */
export function gatewayUpdates(
  source: FeedSource,
  reports: AsyncIterable<GatewayReport>,
  signal: AbortSignal,
): AsyncGenerator<GatewayUpdate, void, void> {
  return new UpdateStream(source, signal).run(reports);
}

/** Reads the cluster apart from the routes (sites and certificates): it may be large, and they may wait for the agent's start. */
class UpdateStream {
  readonly #ending = new AbortController();
  readonly #ended: AbortSignal;
  readonly #clusterChanged = new Notifier();
  readonly #routesChanged = new Notifier();
  readonly #queued = new Notifier();
  /** The last queued value of each part, in the form in which it is compared. */
  readonly #last = new Map<keyof GatewayUpdate, unknown>();
  #unsent: GatewayUpdate = {};
  #report: GatewayReport | undefined;
  #watched: CatalogInstance[] | undefined;

  constructor(private readonly source: FeedSource, signal: AbortSignal) {
    this.#ended = AbortSignal.any([signal, this.#ending.signal]);
  }

  async *run(reports: AsyncIterable<GatewayReport>): AsyncGenerator<GatewayUpdate, void, void> {
    const firstToEnd = Promise.race([
      new Notifier().after(0, this.#ended),
      this.#takeReports(reports),
      this.#watchInstances(),
      this.#repeat(this.#clusterChanged, () => this.#readCluster()),
      this.#repeat(this.#routesChanged, () => this.#readRoutes()),
      ...this.source.changes.map((changed) => this.#forward(changed)),
    ]);
    const end = (): void => this.#ending.abort();
    firstToEnd.then(end, end);
    try {
      for (let seen = 0;;) {
        await this.#queued.after(seen, this.#ended, alignedDelayMs(KEEPALIVE_MS));
        if (this.#ended.aborted) return await firstToEnd;
        const update = this.#unsent;
        seen = this.#queued.count;
        this.#unsent = {};
        yield update;
      }
    } finally {
      end();
    }
  }

  async #takeReports(reports: AsyncIterable<GatewayReport>): Promise<void> {
    for await (const report of reports) {
      this.#report = report;
      this.#routesChanged.notify();
    }
  }

  async #watchInstances(): Promise<void> {
    try {
      for await (const instances of this.source.watch()) {
        if (this.#ended.aborted) return;
        this.#watched = instances;
        this.#clusterChanged.notify();
      }
    } catch (error) {
      // If the agent has too many watchers, the periodic reading has to do.
      if (toCellError(error).code !== "RESOURCE_EXHAUSTED") throw error;
      this.#watched = undefined;
      await new Notifier().after(0, this.#ended);
    }
  }

  async #forward(changed: Notifier): Promise<void> {
    while (!this.#ended.aborted) {
      await changed.after(changed.count, this.#ended);
      this.#routesChanged.notify();
    }
  }

  async #repeat(changed: Notifier, read: () => Promise<void>): Promise<void> {
    while (!this.#ended.aborted) {
      const seen = changed.count;
      await read();
      await changed.after(seen, this.#ended, alignedDelayMs(RECHECK_MS));
    }
  }

  async #readCluster(): Promise<void> {
    const [members, statuses] = await Promise.all([this.source.members(), this.source.services()]);
    // While the network is off, instances do not announce themselves to the agent, so the watch is up to five seconds late.
    const watched = members.some(({ isSelf, address }) => isSelf && address === "") ? undefined : this.#watched;
    const instances = watched ?? await this.source.discover();
    const services = statuses.map(({ name, state }) => ({ name, state }));
    const ageless = members.map((member) => ({ ...member, sinceMs: 0 }));
    this.#queue("cluster", { members, instances, services }, [ageless, instances, services]);
  }

  async #readRoutes(): Promise<void> {
    if (this.#report === undefined) return;
    const { gateway, loaded, sentAtMs } = this.#report;
    const [sites, rules, ports, certificates, zone] = await Promise.allSettled([
      this.source.sites(),
      this.source.rules(),
      gateway && this.source.ports(),
      gateway && this.source.certificates(gateway, loaded),
      gateway && this.source.zone(this.#report),
    ]);
    if (sites.status === "fulfilled") this.#queue("sites", sites.value);
    if (rules.status === "fulfilled") this.#queue("rules", rules.value);
    if (ports.status === "fulfilled" && ports.value) this.#queue("ports", ports.value);
    if (zone.status === "fulfilled" && gateway) this.#queue("zone", zone.value);
    if (certificates.status === "fulfilled" && certificates.value !== null) {
      this.#queue("certificates", certificates.value);
    }
    this.#queue("certificateError", certificates.status === "rejected" ? lastingFailure(certificates.reason) : "");
    this.#queue("answersMs", sentAtMs);
  }

  /** Adds a part to the next update if it has changed. */
  #queue<Part extends keyof GatewayUpdate>(part: Part, value: GatewayUpdate[Part], compared: unknown = value): void {
    if (Bun.deepEquals(this.#last.get(part), compared)) return;
    this.#last.set(part, compared);
    this.#unsent[part] = value;
    this.#queued.notify();
  }
}

/** The message of an error; empty for the errors that a restart of the agent causes. */
function lastingFailure(error: unknown): string {
  const { code, message } = toCellError(error);
  return code === "UNAVAILABLE" || code === "CANCELLED" ? "" : message;
}
