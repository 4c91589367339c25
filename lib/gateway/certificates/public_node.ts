import { CellError, DAY, didYouMean, isWildcard, SECOND, succeeds } from "../../base/mod.ts";
import type {
  CertificatePem,
  CertificateSet,
  HttpSite,
  PublicGateway,
  PublicNodeStatus,
} from "../../service/agent_api/mod.ts";
import type { CertificateAuthority } from "../acme/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { checkOwnCertificate } from "./certificate.ts";
import { commonFindings, hostFindings } from "./certificate_findings.ts";
import { isChallengeValue, openValues } from "./dns_challenge.ts";
import {
  domainOf,
  type HostCertificate,
  hostCertificates,
  orderedHosts,
  servedCertificates,
} from "./host_certificates.ts";
import { type PeerGateway, RecordExchange } from "./record_exchange.ts";
import { type RecordFiles, RecordStore } from "./record_store.ts";
import { Renewer, type RenewerOptions } from "./renewer.ts";

/**
 * How long the agent treats its node as public (serving HTTPS to the internet) after its last gateway has gone.
 * It covers a restart of the gateway.
 */
const GATEWAY_GAP_MS_MAX = 5 * SECOND;
const HOSTS_AT_ONCE = 4;
const NO_LISTENER = "port 80 is closed: the gateway could not open its public HTTP listener, and cell health says why";
/**
 * How long the record of failed certificate orders is kept for a host that is no longer published. It matches the
 * authority's longest rate limit.
 */
const ATTEMPT_KEPT_MS = 7 * DAY;

/** The dependencies of a `PublicNode`. */
export interface PublicNodeOptions
  extends Pick<RenewerOptions, "nodeId" | "delegatedName" | "lookUpTexts" | "removedNodes" | "steadyMs" | "log"> {
  readonly files: RecordFiles;
  authorityFor(gateway: PublicGateway): CertificateAuthority;
  sites(): HttpSite[];
  gateways(): PeerGateway[];
  /** Whether this node has learned of the other nodes since its start. They may have a certificate that it lacks. */
  knowsCluster(): boolean;
  wallMs(): number;
  /** Called when a record has changed. */
  onChange?(): void;
}

/** The state derived from the sites and the records. `inputs` changes with either. */
interface View {
  readonly inputs: string;
  readonly hosts: readonly HostCertificate[];
  readonly served: CertificateSet;
}

/** The certificates of a public node. It has no timer: the agent calls `work` each second. */
export class PublicNode {
  readonly exchange: RecordExchange;
  readonly #store: RecordStore;
  readonly #working = new Set<string>();
  #renewers = new Map<string, Renewer>();
  #authority: CertificateAuthority;
  /** One signal for each public gateway that is present. */
  readonly #attached = new Set<AbortSignal>();
  #detachedAtMs = -Infinity;
  #loadedVersion = "";
  /** Whether this node has fetched the records that the others wrote while its agent was down. */
  #hasCaughtUp = false;
  #view: View | undefined;

  constructor(private gateway: PublicGateway, private readonly options: PublicNodeOptions) {
    this.#store = new RecordStore(options.files, options.log, options.wallMs, options.onChange);
    this.exchange = new RecordExchange(this.#store, options.gateways, options.steadyMs);
    this.#authority = options.authorityFor(gateway);
  }

  get records(): RecordStore {
    return this.#store;
  }

  get isPublic(): boolean {
    return this.#attached.size > 0 || this.options.steadyMs() - this.#detachedAtMs < GATEWAY_GAP_MS_MAX;
  }

  /** Counts a public gateway as present until `gone` aborts. */
  attach(gone: AbortSignal): void {
    if (gone.aborted || this.#attached.has(gone)) return;
    this.#attached.add(gone);
    gone.addEventListener("abort", () => {
      this.#attached.delete(gone);
      this.#detachedAtMs = this.options.steadyMs();
    });
  }

  /** Takes a gateway's settings, and returns its certificates; null if the `version` that it has loaded is current. */
  certificatesFor(gateway: PublicGateway, version: string): CertificateSet | null {
    if ((["acmeUrl", "acmeEmail", "acmeCa"] as const).some((name) => gateway[name] !== this.gateway[name])) {
      this.#authority = this.options.authorityFor(gateway);
      this.#renewers = new Map();
      this.#view = undefined;
    }
    this.gateway = gateway;
    this.#loadedVersion = version;
    const { served } = this.#current();
    return served.version === version ? null : served;
  }

  /** Starts the work that is due, and resolves when it is done. Never throws. */
  async work(): Promise<void> {
    // Without a gateway nobody would answer a challenge. If the hosts cannot be read, the gateway logs why.
    if (this.#attached.size === 0 || !succeeds(() => this.#current())) return;
    const started = [this.exchange.runIfDue(), this.#store.flush()];
    if (!this.#hasCaughtUp && this.options.knowsCluster()) started.push(this.#catchUp());
    for (const [host, renewer] of this.options.knowsCluster() ? this.#renewers : []) {
      if (this.#lacksListener(host)) continue;
      if (this.#working.has(host) || !renewer.hasWork() || this.#working.size >= HOSTS_AT_ONCE) continue;
      this.#working.add(host);
      started.push(renewer.work().finally(() => this.#working.delete(host)));
    }
    await Promise.all(started);
  }

  status(): Omit<PublicNodeStatus, "node"> {
    const { gateway, exchange: { excluded } } = this;
    const { hosts, served } = this.#current();
    const nowMs = this.#nowMs();
    const ordering: string[] = [];
    const domains = hosts.map((entry) => {
      const renewer = this.#renewerOf(entry);
      const domain = domainOf(entry, renewer, nowMs);
      if (renewer === undefined || renewer.orderAtMs > nowMs) return domain;
      if (this.#lacksListener(entry.orderedName!)) return { ...domain, error: NO_LISTENER };
      if (domain.error === null) ordering.push(entry.host);
      return domain;
    });
    const warnings = commonFindings(excluded, this.#store.diskError).map(({ text }) => text);
    return { gateway, isLoaded: served.version === this.#loadedVersion, domains, ordering, warnings };
  }

  findings(): KnownFinding[] {
    const ofHosts = this.status().domains.flatMap(hostFindings);
    return [...ofHosts, ...commonFindings(this.exchange.excluded, this.#store.diskError)];
  }

  /** See `DomainsApi.setCertificate`. */
  async setOwn(host: string, pem: CertificatePem | null): Promise<void> {
    const certificate = pem && checkOwnCertificate(host, pem, this.#nowMs());
    // Fetch the other nodes' records first, so that the new record's version is higher than theirs even if the clocks
    // differ.
    await this.exchange.run();
    await this.#store.put("own", host, "", certificate, this.#nowMs());
    await this.exchange.run();
    const { diskError } = this.#store;
    if (diskError) {
      throw new CellError("FAILED_PRECONDITION", `the change for ${host} would be lost in a restart: ${diskError}`);
    }
  }

  /** See `DomainsApi.renewCertificate`. */
  async renew(host: string, recentMs?: number): Promise<void> {
    await this.exchange.run();
    const { hosts } = this.#current();
    const entry = hosts.find((one) => one.host === host);
    if (entry === undefined) {
      const hint = didYouMean(host, hosts.map((one) => one.host));
      throw new CellError("NOT_FOUND", `no service publishes ${host}.${hint}`);
    }
    const renewer = this.#renewerOf(entry);
    if (renewer === undefined) {
      const forWildcard = isWildcard(host)
        ? "A wildcard needs a delegated name: see cell domains delegate --help. "
        : "";
      const advice = entry.ownName === undefined
        ? `${forWildcard}cell domains cert sets one of your own.`
        : `It has your certificate for ${entry.ownName}, which cell domains cert replaces or removes.`;
      throw new CellError("FAILED_PRECONDITION", `Cell orders no certificate for ${host}. ${advice}`);
    }
    await renewer.force(recentMs);
  }

  async #catchUp(): Promise<void> {
    await this.exchange.run();
    this.#hasCaughtUp = true;
    this.options.onChange?.();
  }

  /** Without the HTTP listener, an order that may need it would only use up the authority's limit on failed validations. */
  #lacksListener(name: string): boolean {
    return this.gateway.httpPort === null && !isWildcard(name);
  }

  #renewerOf({ orderedName }: HostCertificate): Renewer | undefined {
    return orderedName === undefined ? undefined : this.#renewers.get(orderedName);
  }

  #nowMs(): number {
    return this.#authority.nowMs ?? this.options.wallMs();
  }

  #current(): View {
    const sites = this.options.sites();
    const zone = this.options.delegatedName();
    const inputs = `${this.#store.revision} ${this.#hasCaughtUp} ${zone} ${JSON.stringify(sites)}`;
    if (this.#view?.inputs === inputs) return this.#view;
    const renewerFor = (name: string): Renewer => this.#renewers.get(name) ?? this.#newRenewer(name);
    const hosts = hostCertificates(sites, {
      store: this.#store,
      authorityUrl: this.gateway.acmeUrl,
      zone,
      isStuck: (wildcard) => renewerFor(wildcard).isStuck,
    });
    this.#renewers = new Map(orderedHosts(hosts).map((host) => [host, renewerFor(host)]));
    this.#forgetUnused();
    const content = {
      certificates: servedCertificates(hosts),
      challenges: this.#store.all("challenge").flatMap(({ value }) => value && !isChallengeValue(value) ? [value] : [])
        .sort(),
      ...this.#hasCaughtUp && { dnsChallenges: openValues(this.#store) },
    };
    return this.#view = {
      inputs,
      hosts,
      served: { version: Bun.SHA256.hash(JSON.stringify(content), "hex"), ...content },
    };
  }

  #newRenewer(host: string): Renewer {
    const { exchange, gateway: { acmeUrl: authorityUrl } } = this;
    return new Renewer(host, {
      ...this.options,
      authority: this.#authority,
      authorityUrl,
      store: this.#store,
      exchange,
      nowMs: () => this.#nowMs(),
    });
  }

  /**
   * Deletes outdated records, by the authority's clock. A certificate stays until it expires, so that a host can return
   * without an order.
   */
  #forgetUnused(): void {
    const { nowMs = 0 } = this.#authority;
    const outdated = [
      ...this.#store.all("issued").filter(({ value }) => value.notAfterMs < nowMs),
      ...[...this.#store.all("attempt"), ...this.#store.all("challenge")].filter(({ version }) =>
        parseInt(version) + ATTEMPT_KEPT_MS < nowMs
      ),
    ];
    for (const { key, host } of outdated) if (!this.#renewers.has(host)) this.#store.forget(key);
  }
}
