/**
 * A host and path belong to one service. Each node signs a record for every host and path of the services that it has. Where two
 * services claim the same, the older claim wins, so nodes with the same records agree on the owner.
 * A public TCP port competes in the same way, as the host ":PORT". `port_claims.ts` records these claims.
 */
import { compareText } from "../../base/mod.ts";
import type { HttpSite, PortRoute } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { obeys } from "./fleet_membership.ts";
import { REFRESH_MS } from "./record_store.ts";
import type { SiteClaim, SiteRecord } from "./record_types.ts";
import type { PlanContext } from "./service_plan.ts";
import { isSameBody, siteSubject } from "./signed_record.ts";

/** A claim with the time when it was made. A standalone machine has no records, so its claims have no time. */
export type DatedClaim = SiteClaim & { readonly sinceMs?: number };

/** Decides which service owns each HTTP host and path. The oldest claim wins. */
export class SiteOwners {
  readonly #claims: readonly DatedClaim[];
  readonly #winners = new Map<string, DatedClaim>();

  constructor(claims: readonly DatedClaim[]) {
    this.#claims = claims.toSorted((one, other) =>
      (one.sinceMs ?? 0) - (other.sinceMs ?? 0) || compareText(one.service, other.service) ||
      compareText(one.methods, other.methods)
    );
    for (const claim of this.#claims) this.#winners.getOrInsert(keyOf(claim), claim);
  }

  /** The other service that owns the host and path of a claim; undefined if they are free or its own. */
  rivalOf(claim: Pick<SiteClaim, "service" | "host" | "path">): string | undefined {
    const owner = this.#winners.get(keyOf(claim))?.service;
    return owner === claim.service ? undefined : owner;
  }

  /**
   * Returns the time for a new claim. If the service already owns the site, that is the existing time; otherwise it is
   * later than the owner's, regardless of clock skew.
   */
  sinceMsOf(claim: SiteClaim, nowMs: number): number {
    const { service, sinceMs = 0 } = this.#winners.get(keyOf(claim)) ?? {};
    return service === claim.service ? sinceMs : Math.max(Math.floor(nowMs), sinceMs + 1);
  }

  /**
   * Returns a finding for each HTTP host and path that one service claims but another owns, sorted by the claiming
   * service's name.
   */
  losses(): KnownFinding[] {
    const lost = this.#claims.filter((claim) => this.rivalOf(claim) !== undefined);
    const distinct = new Map(lost.map((claim) => [`${claim.service}: ${siteText(claim)}`, claim]));
    return [...distinct].sort(([one], [other]) => compareText(one, other)).map(([, claim]) => ({
      code: portOf(claim) === undefined ? "host-taken" : "public-port-taken",
      service: claim.service,
      subject: siteText(claim),
      text: `it gets no requests for ${siteText(claim)}, which belongs to ${this.rivalOf(claim)}`,
    }));
  }

  /** See `SitesApi.publicPorts`. */
  ports(): PortRoute[] {
    return [...this.#winners.values()].flatMap((claim) => {
      const port = portOf(claim);
      return port === undefined ? [] : [{ port, service: claim.service }];
    }).sort((one, other) => one.port - other.port);
  }

  /** See `SitesApi.sites`. */
  sites(): HttpSite[] {
    const ofHosts = this.#winners.values().filter((claim) => portOf(claim) === undefined);
    const groups = Map.groupBy(ofHosts, ({ service, path, methods }) => `${service} ${path} ${methods}`);
    return [...groups.values()].map((same) => {
      const { service, path, methods } = same[0]!;
      return { service, hosts: same.flatMap(({ host }) => host || []).sort(), path, methods: methods || null };
    }).sort((one, other) => compareText(one.service, other.service));
  }
}

/** A service's claim to a public TCP port. */
export function portClaim(service: string, port: number): Omit<SiteClaim, "isKept"> {
  return { service, host: `:${port}`, path: "/", methods: "" };
}

/** The port of a `portClaim`; undefined for another claim. */
export function portOf({ host }: Pick<SiteClaim, "host">): number | undefined {
  return /^:[1-9]\d{0,4}$/.test(host) ? Number(host.slice(1)) : undefined;
}

/** A host and path, or a port, as people write them. */
export function siteText({ host, path }: Pick<SiteClaim, "host" | "path">): string {
  const port = portOf({ host });
  if (port !== undefined) return `port ${port}`;
  return path === "/" ? host : host + path;
}

/** Returns the claims of node `self` and of its managers: a node that may deploy here may also publish a host here. */
export function recordedClaims(context: PlanContext, self: string): SiteRecord[] {
  const { records, membership } = context;
  const isManager = (id: string): boolean =>
    id === self || obeys(membership.get(self)!, { id, name: records.nameOf(id) });
  const all = records.table.group("site", "").filter(({ body, writer }) =>
    !body.isWithdrawn && membership.has(writer) && records.writers.get(writer)?.isVouched === true && isManager(writer)
  );
  return all.filter(({ body, writer }) => isStanding(body, writer, context)).map(({ body }) => body);
}

/**
 * Whether the claim of the member `claimant` still counts. An absent node cannot withdraw its claims, so its claims for a
 * service count only until the service is removed or a live node has installed a release of it, and so makes claims
 * of its own.
 */
export function isStanding(
  { service, isKept }: Pick<SiteClaim, "service" | "isKept">,
  claimant: string,
  { records, membership }: PlanContext,
): boolean {
  if (!isKept || membership.get(claimant)!.isLive) return true;
  const isServed = records.table.group("holding", service).some(({ body, writer }) =>
    body.isHeld && body.number > 0 && membership.get(writer)?.isLive
  );
  return !isServed && records.table.get("code", service)?.body.phase !== "removed";
}

/** Publishes `claims` as records of node `self`, and withdraws its other claims. */
export function publishClaims(claims: readonly SiteClaim[], self: string, context: PlanContext, wallMs: number): void {
  const { records, sha256 } = context;
  const own = records.table.group("site", "").filter(({ body, writer }) => writer === self && !body.isWithdrawn);
  const said = new Map(own.map((record) => [record.subject, record]));
  const owners = new SiteOwners(recordedClaims(context, self));
  for (const claim of claims) {
    const subject = siteSubject(claim, self, sha256);
    const before = said.get(subject);
    said.delete(subject);
    const sinceMs = before?.body.sinceMs ?? owners.sinceMsOf(claim, wallMs);
    const body: SiteRecord = { ...claim, kind: "site", sinceMs, isWithdrawn: false };
    if (before === undefined || before.clock < wallMs - REFRESH_MS || !isSameBody(before.body, body)) {
      records.write(subject, body);
    }
  }
  for (const [subject, { body }] of said) records.write(subject, { ...body, isWithdrawn: true });
}

/**
 * Returns the key under which claims compete. A claim without a host is keyed by its service, so it never conflicts.
 */
function keyOf({ service, host, path }: Pick<SiteClaim, "service" | "host" | "path">): string {
  return host === "" ? ` ${service}${path}` : host + path;
}
