import { CellError, DAY, IMAGES_CONDITION, Notifier, programsIn, unmetText } from "../../../base/mod.ts";
import { imageProblem } from "../../../image/container/mod.ts";
import { type Fleet, ownMachineLabels, type SiteClaim, type SiteStatement } from "../../../fleet/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import { hasProgram } from "../../../package/mod.ts";
import type { HttpSite, Machine, PortRoute, SiteRules, SitesApi } from "../../../service/agent_api/mod.ts";
import { httpSettings } from "../../../service/http_settings/mod.ts";
import type { ClusterSites, LocalServices } from "../../services/mod.ts";
import { GatewayRules, settingsOfSite } from "./gateway_rules.ts";

/** Publishes the HTTP hosts that this node's services claim, and answers queries for the hosts of all nodes. */
export class SitesService implements SitesApi, ClusterSites {
  /** Notifies when a claim of any node has changed. */
  readonly changed: Notifier = new Notifier();
  /** The value of `fleet.view` when this node last published the HTTP hosts that its services claim. */
  #published: unknown;
  readonly #rules: GatewayRules;

  constructor(
    private readonly local: LocalServices,
    private readonly fleet: Fleet,
    cluster: Cluster,
    log: (line: string) => void,
  ) {
    this.#rules = new GatewayRules({
      fetchPage: async ({ service, node }) =>
        node === undefined || node === fleet.view?.self.id || cluster.network === undefined
          ? local.sites.errorPage(service)
          : await cluster.network.remoteNodes.agentOf(node).errorPage(service),
      onFetched: () => this.changed.notify(),
      log,
    });
    fleet.subscribe({ onSites: () => this.#review() });
    setInterval(() => this.#review(), DAY).unref();
  }

  informed(): Promise<unknown> {
    return this.fleet.informed();
  }

  claims(): SiteClaim[] | undefined {
    this.#publish();
    const { view } = this.fleet;
    return view && this.#withoutYielded(view.claims());
  }

  /** Reads the claims of a local service that has changed, republishes them, and updates its kept assets. */
  reload(service: string): void {
    if (this.local.sites.reload(service)) this.#review();
    void this.local.assets.update(service);
  }

  async sites(): Promise<HttpSite[]> {
    await this.fleet.loaded();
    const statements = Map.groupBy(this.#statements(), ({ service }) => service);
    return this.local.sites.owners().sites().map((site) => {
      const { allowFrom } = httpSettings(settingsOfSite(statements.get(site.service) ?? []));
      return allowFrom === undefined ? site : { ...site, allowFrom: [...allowFrom] };
    });
  }

  /** Returns the rules of `sites` for a gateway. Throws UNAVAILABLE once the agent has dropped the other nodes' records. */
  async rules(): Promise<SiteRules[]> {
    await this.fleet.loaded();
    if (this.local.isEnding) throw new CellError("UNAVAILABLE", "the agent is ending");
    return this.#rules.of(this.#statements());
  }

  async publicPorts(): Promise<PortRoute[]> {
    return this.local.sites.owners().ports();
  }

  async retryPort(port: number): Promise<boolean> {
    return (await import("../../../gateway/port/mod.ts")).retryPort(port);
  }

  async unfitFor(conditions: string[], service?: string): Promise<string | null> {
    const problem = conditions.includes(IMAGES_CONDITION) ? imageProblem() : undefined;
    if (problem !== undefined) return `cannot run images: ${problem}`;
    const release = service === undefined ? undefined : this.local.store.service(service)?.releases.at(-1);
    const env = release && await this.local.sealed.variablesOf(service!, release);
    const programs = programsIn(conditions).filter((program) => !hasProgram(program, env));
    return unmetText(conditions, ownMachineLabels(programs)) ?? null;
  }

  async machine(interpreters: string[]): Promise<Machine> {
    return await (await import("../../../project/build/mod.ts")).ownMachine(interpreters);
  }

  #statements(): SiteStatement[] {
    this.#publish();
    return this.fleet.view?.siteStatements() ?? this.local.sites.statements();
  }

  /** Schedules republishing the HTTP hosts that this node's services claim. */
  #review(): void {
    this.#published = undefined;
    setImmediate(() => {
      this.#publish();
      this.changed.notify();
    });
  }

  /**
   * Drops a stopped service's claim to a host and path if a running service of the same application claims them too. A
   * rollback stops a service that the deploy created, so its hosts return to the service that had them before.
   */
  #withoutYielded(claims: readonly SiteClaim[]): SiteClaim[] {
    const isStopped = (service: string): boolean => this.fleet.plan(service)?.size.isStopped === true;
    const bySite = Map.groupBy(claims, ({ host, path }) => host + path);
    return claims.filter(({ service, host, path }) =>
      host === "" ||
      !bySite.get(host + path)!.some(({ service: other }) =>
        other !== service && isStopped(service) && !isStopped(other) && this.areSiblings(service, other)
      )
    );
  }

  areSiblings(one: string, other: string): boolean {
    return this.fleet.view?.apps().areSiblings(one, other) === true;
  }

  #publish(): void {
    const { view } = this.fleet;
    if (view === undefined || view === this.#published || this.local.isEnding) return;
    view.publishClaims(this.local.sites.claims(), this.local.sites.statements());
    this.#published = view;
  }
}
