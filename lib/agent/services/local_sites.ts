import { readFileSync } from "node:fs";
import { join } from "node:path";
import { notStartedError, orElse } from "../../base/mod.ts";
import { portClaim, portOf, type SiteClaim, SiteOwners, type SiteStatement, siteText } from "../../fleet/mod.ts";
import {
  claimedHosts,
  ERROR_PAGE_FILE,
  type PackageManifest,
  packageManifest,
  packagePath,
  programSettings,
  publicPortsOf,
} from "../../package/mod.ts";
import type { Origin } from "../../service/agent_api/mod.ts";
import type { StateStore, StoredService } from "../../state/mod.ts";
import { HTTP_KEYS, httpSettings, settingsForGateways } from "../../service/http_settings/mod.ts";

/** Access to the HTTP hosts and paths that services claim across the cluster. */
export interface ClusterSites {
  /** Resolves when this node has received the other nodes' claims to HTTP hosts. */
  informed(): Promise<unknown>;
  /** Returns the claims of all nodes, including this one; undefined on a single machine. */
  claims(): readonly SiteClaim[] | undefined;
  /** Whether two services belong to one application. */
  areSiblings(one: string, other: string): boolean;
}

/** The hosts, paths and public ports that this node's services claim, and the check of a new claim. */
export class LocalSites {
  /**
   * The HTTP hosts and paths that each service claims. Read on first use, because that opens every service's manifest.
   */
  #claims: Map<string, readonly SiteClaim[]> | undefined;
  #statements: Map<string, readonly SiteStatement[]> | undefined;

  constructor(private readonly store: StateStore, private readonly cluster: () => ClusterSites) {}

  /** Returns the claims of all releases that are active or on trial. */
  claims(): SiteClaim[] {
    this.#claims ??= new Map(this.store.services().map((service) => [service.name, claimsOfService(service)]));
    return [...this.#claims.values()].flat();
  }

  /** Returns a statement for each site with settings that its claims lack. */
  statements(): SiteStatement[] {
    this.#statements ??= new Map(this.store.services().map((service) => [service.name, statementsOf(service)]));
    return [...this.#statements.values()].flat();
  }

  /** Reads the error page of a service's newest release; empty if it has none. */
  errorPage(service: string): Uint8Array {
    if (!this.statements().some((one) => one.service === service && one.pageSha256 !== "")) return new Uint8Array();
    return readFileSync(join(packagePath(this.store.service(service)!.releases.at(-1)!.package), ERROR_PAGE_FILE));
  }

  /** Reloads a service that has changed. Returns whether its claims may have changed. */
  reload(name: string): boolean {
    const service = this.store.service(name);
    if (service === undefined) this.#statements?.delete(name);
    else this.#statements?.set(name, statementsOf(service));
    if (this.#claims === undefined) return true;
    const before = this.#claims.get(name) ?? [];
    const after = service === undefined ? [] : claimsOfService(service);
    if (after.length === 0) this.#claims.delete(name);
    else this.#claims.set(name, after);
    return before.length + after.length > 0;
  }

  /** Resolves to the claims of all nodes. */
  async allClaims(): Promise<readonly SiteClaim[]> {
    await this.cluster().informed();
    return this.cluster().claims() ?? this.claims();
  }

  owners(): SiteOwners {
    return new SiteOwners(this.cluster().claims() ?? this.claims());
  }

  /**
   * Throws ALREADY_EXISTS, with the owner's name, if a package claims a host and path of another service. The services of
   * `takesFrom` are about to give theirs up.
   */
  async assertFree(
    service: string,
    sha256: string,
    origin?: Origin,
    takesFrom: readonly string[] | "siblings" = [],
  ): Promise<void> {
    const claims = claimsOfPackage(service, sha256, origin).filter(({ host }) => host !== "");
    if (claims.length === 0) return;
    await this.cluster().informed();
    const owners = this.owners();
    const taken = claims.find((claim) => {
      const rival = owners.rivalOf(claim);
      if (rival === undefined) return false;
      return !(takesFrom === "siblings" ? this.cluster().areSiblings(service, rival) : takesFrom.includes(rival));
    });
    if (taken === undefined) return;
    const owner = owners.rivalOf(taken);
    const kind = portOf(taken) === undefined ? "host or path" : "port";
    const advice = `Choose another ${kind}, or deploy ${owner} without it first.`;
    throw notStartedError("ALREADY_EXISTS", `deploying ${service}: ${siteText(taken)} belongs to ${owner}. ${advice}`);
  }
}

/** Returns a service's claims. If two releases claim the same host and path, the older one's `methods` applies. */
function claimsOfService({ name, releases }: StoredService): SiteClaim[] {
  const claims = releases.flatMap(({ package: sha256, marks }) =>
    claimsOfPackage(name, sha256, marks.origin)
      .map((claim) => ({ ...claim, isKept: marks.kept !== undefined }))
  );
  return [...Map.groupBy(claims, ({ host, path }) => host + path).values()].map(([first]) => first!);
}

/**
 * Returns a package's claims; none if it is damaged. An installed service gets the hosts and ports that its operator
 * named, not its author's.
 */
function claimsOfPackage(service: string, sha256: string, origin: Origin | undefined): Omit<SiteClaim, "isKept">[] {
  const ports = orElse(() => publicPortsOf(packageManifest(sha256)), [])
    .filter((port) => origin === undefined || origin.ports?.includes(port)).map((port) => portClaim(service, port));
  const http = orElse(() => programSettings(packageManifest(sha256)).http, undefined);
  if (http === undefined) return ports;
  const hosts = origin === undefined ? claimedHosts(http) : origin.hosts ?? [];
  return ["", ...hosts].map((host) => ({ service, host, path: http.path, methods: http.methods ?? "" })).concat(ports);
}

/** Returns at most one statement. A site has a guard while any release has one. */
function statementsOf({ name: service, releases }: StoredService): SiteStatement[] {
  const readable = releases.flatMap(({ package: sha256, marks, role }) =>
    orElse(() => [{ ...packageManifest(sha256), marks, role }], [])
  );
  if (!readable.some(hasGatewayRules)) return [];
  const newest = readable.at(-1)!;
  const { hosts, redirectFrom = [] } = httpSettings(newest.settings);
  // The active release decides, or the headers of a canary or of a failing release would reach every visitor.
  const { candidate = [], active = [] } = Object.groupBy(readable, ({ role }) => role);
  const settings = settingsForGateways([...candidate, ...active].map(({ settings = {} }) => settings));
  const { password, allowFrom } = httpSettings(settings);
  return [{
    service,
    isKept: newest.marks.kept !== undefined,
    hasPassword: password !== undefined,
    ...allowFrom && { isPrivate: true },
    pageSha256: newest.files[ERROR_PAGE_FILE] ?? "",
    redirectTo: hosts[0] ?? "",
    redirectFrom: newest.marks.origin === undefined ? redirectFrom : [],
    settings,
  }];
}

/** Whether a site has a key that its claims do not carry. Only such a site gets a record. */
function hasGatewayRules({ settings = {} }: PackageManifest): boolean {
  return Object.values(HTTP_KEYS).some(({ path, since }) => path in settings && since !== "0.2.0");
}
