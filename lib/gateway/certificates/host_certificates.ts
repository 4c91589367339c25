/** Decides which certificate each host gets, and describes its status for users. */
import { DAY, isLocalName, isWildcard, stageSuffix, wildcardOf } from "../../base/mod.ts";
import type { CertificateSet, Domain, HttpSite } from "../../service/agent_api/mod.ts";
import { type Certificate, timeText } from "./certificate.ts";
import type { RecordStore } from "./record_store.ts";
import type { Renewer } from "./renewer.ts";

/** The maximum number of hosts for which a node orders certificates. */
export const ORDERED_HOSTS_MAX = 1000;
/**
 * How long before its expiry a user-supplied certificate causes a warning. For a short-lived certificate, the warning
 * starts in the last third of its lifetime.
 */
const OWN_WARNING_MS = 21 * DAY;

/** A host, and the certificate that it is served with. */
export interface HostCertificate {
  readonly host: string;
  /** The services that publish the host; may be empty. */
  readonly services: string[];
  readonly kind: Domain["certificate"];
  readonly certificate: Certificate | undefined;
  /**
   * The name under which the user has supplied this host's certificate: the host itself, or a wildcard that covers it.
   */
  readonly ownName: string | undefined;
  /** The name that is ordered for this host: itself, or a wildcard that it shares. Undefined if Cell can order none. */
  readonly orderedName: string | undefined;
}

/** What decides about the hosts' certificates, apart from the sites. */
export interface CertificateSources {
  readonly store: RecordStore;
  readonly authorityUrl: string;
  /** The delegated name. A wildcard can only be ordered with one. */
  readonly zone: string | undefined;
  /** See `Renewer.isStuck`. The hosts under such a wildcard order their own certificates. */
  isStuck(wildcard: string): boolean;
}

/** The published hosts, the wildcards that they share, and the hosts of the user's own certificates, sorted. */
export function hostCertificates(
  sites: readonly HttpSite[],
  { store, authorityUrl, zone, isStuck }: CertificateSources,
): HostCertificate[] {
  const claims = Map.groupBy(
    sites.flatMap(({ service, hosts }) => hosts.map((host) => ({ service, host }))),
    ({ host }) => host,
  );
  const wildcards = [...claims.keys()].filter(isWildcard).sort((one, other) => other.length - one.length);
  const ownHosts = store.all("own").flatMap(({ host, value }) => value === null ? [] : [host]);
  // Also consider the certificates from other ACME authorities. After the configured authority changes, a host keeps
  // its old certificate until the new one is issued.
  const issued = store.all("issued").sort((one, other) => one.value.notAfterMs - other.value.notAfterMs);
  const ofAnyAuthority = new Map(issued.map(({ host, value }) => [host, value]));
  const issuedFor = (name: string) => store.get("issued", name, authorityUrl)?.value ?? ofAnyAuthority.get(name);
  const ownFor = (host: string) =>
    [host, wildcardOf(host)].map((name) => store.get("own", name)).find((record) => record?.value);
  const sharing = new Set(
    [...claims].flatMap(([host, claimed]) => {
      if (zone === undefined || isWildcard(host) || isLocalName(host) || ownFor(host)) return [];
      // Previews come and go. An order for each would soon reach the authority's limit for their domain.
      const isPreview = claimed.every(({ service }) => stageSuffix(service) !== undefined);
      return claims.has(wildcardOf(host)) || host.endsWith(`.${zone}`) || isPreview ? [host] : [];
    }),
  );
  return [...new Set([...claims.keys(), ...ownHosts, ...[...sharing].map(wildcardOf)])].sort().map((host) => {
    const own = ownFor(host);
    const wider = own && wildcards.find((pattern) => host.endsWith(pattern.slice(1)));
    const claimed = claims.get(host) ?? claims.get(wider ?? "") ?? [];
    const name = sharing.has(host) && !isStuck(wildcardOf(host)) ? wildcardOf(host) : host;
    // A host that changes between its own certificate and the wildcard keeps the one until the other is issued.
    const certificate = own?.value ?? issuedFor(name) ?? issuedFor(host) ?? issuedFor(wildcardOf(host));
    const kind = own ? "own" : certificate ? "acme" : isLocalName(host) ? "plain" : "none";
    const canOrder = (kind === "acme" || kind === "none") && (zone !== undefined || !isWildcard(host));
    return {
      host,
      services: [...new Set(claimed.map(({ service }) => service))],
      kind,
      certificate,
      ownName: own?.host,
      orderedName: canOrder ? name : undefined,
    };
  });
}

/** Returns the names whose certificates are ordered from the ACME authority. Those that have one come first. */
export function orderedHosts(hosts: readonly HostCertificate[]): string[] {
  const ofKind = (wanted: Domain["certificate"]): string[] =>
    hosts.flatMap(({ host, kind, orderedName }) => kind === wanted && orderedName === host ? [host] : []);
  return [...ofKind("acme"), ...ofKind("none")].slice(0, ORDERED_HOSTS_MAX);
}

/** The certificates of the published hosts. */
export function servedCertificates(hosts: readonly HostCertificate[]): CertificateSet["certificates"] {
  return hosts.flatMap(({ host, services, certificate }) =>
    certificate && services.length > 0 ? [{ host, chain: certificate.chain, key: certificate.key }] : []
  );
}

/** Returns a host's row in the output of `cell domains`. */
export function domainOf(entry: HostCertificate, renewer: Renewer | undefined, nowMs: number): Domain {
  const { host, services, kind, certificate } = entry;
  return {
    host,
    services,
    certificate: kind,
    expiresAt: certificate === undefined ? null : new Date(certificate.notAfterMs),
    renewsAt: renewer === undefined ? null : new Date(Math.max(renewer.orderAtMs, nowMs)),
    error:
      (renewer === undefined ? unrenewedProblem(entry, nowMs) : renewer.error ?? clockProblem(certificate, nowMs)) ??
        null,
  };
}

/**
 * Reports a clock that is far behind. The node then distrusts the authority, and never learns that a renewal is due.
 */
function clockProblem(certificate: Certificate | undefined, nowMs: number): string | undefined {
  const isBehind = certificate !== undefined && nowMs < certificate.notBeforeMs - DAY;
  return isBehind
    ? `the clock of this node says ${timeText(nowMs)}: set it, or the certificate is not renewed`
    : undefined;
}

function unrenewedProblem(
  { host, kind, certificate, ownName, orderedName }: HostCertificate,
  nowMs: number,
): string | undefined {
  const command = `cell domains cert '${ownName ?? host}' CHAIN KEY`;
  if (kind === "plain") return undefined;
  if (kind !== "own") {
    return orderedName === undefined
      ? "Cell orders a wildcard only through a delegated name: run cell domains delegate NAME. " +
        `Or give it a certificate of your own: ${command}`
      : `Cell orders certificates for at most ${ORDERED_HOSTS_MAX} hosts`;
  }
  const { notBeforeMs, notAfterMs } = certificate!;
  if (notAfterMs - nowMs > Math.min(OWN_WARNING_MS, (notAfterMs - notBeforeMs) / 3)) return undefined;
  const ends = nowMs > notAfterMs ? "expired" : "expires";
  return `your own certificate ${ends} at ${timeText(notAfterMs)}. Replace it: ${command}`;
}
