import { CellError, orElse } from "../../base/mod.ts";
import { portClaim, portOf, type SiteClaim, SiteOwners, siteText } from "../../cluster/fleet/mod.ts";
import { packageManifest, programSettings, publicPortsOf } from "../../project/package/mod.ts";
import type { Origin } from "../../service/agent_api/mod.ts";
import type { StateStore, StoredService } from "../state/mod.ts";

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

  constructor(private readonly store: StateStore, private readonly cluster: () => ClusterSites) {}

  /** Returns the claims of all releases that are active or on trial. */
  claims(): SiteClaim[] {
    this.#claims ??= new Map(this.store.services().map((service) => [service.name, claimsOfService(service)]));
    return [...this.#claims.values()].flat();
  }

  /** Reloads a service that has changed. Returns whether its claims may have changed. */
  reload(name: string): boolean {
    if (this.#claims === undefined) return true;
    const service = this.store.service(name);
    const [before, after] = [this.#claims.get(name) ?? [], service === undefined ? [] : claimsOfService(service)];
    if (after.length === 0) this.#claims.delete(name);
    else this.#claims.set(name, after);
    return before.length + after.length > 0;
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
    throw new CellError(
      "ALREADY_EXISTS",
      `deploying ${service}: ${
        siteText(taken)
      } belongs to ${owner}. Choose another ${kind}, or deploy ${owner} without it first.`,
      { data: { started: false } },
    );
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
  const hosts = origin === undefined ? http.hosts : origin.hosts ?? [];
  return ["", ...hosts].map((host) => ({ service, host, path: http.path, methods: http.methods ?? "" })).concat(ports);
}
