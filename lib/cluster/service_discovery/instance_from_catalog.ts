import { compareText, formatAddress, SECOND } from "../../base/mod.ts";
import { type CatalogEntry, LOAD_MAX } from "../gossip/catalog/mod.ts";
import type { ClusterMember, NodeRecord } from "../gossip/mod.ts";
import type { CatalogInstance } from "../../service/agent_api/mod.ts";

/** The maximum number of addresses per relay that are given to callers. */
const RELAY_HOSTS_MAX = 2;

/**
 * Builds the caller's view of a remote instance, with the hosts from its node's record and the ports from its entry.
 * The endpoints are ordered: QUIC, then TLS, then through the node's agent. For a node behind NAT, the `relays` come
 * first, unless this node hears it directly.
 */
export function catalogInstance(
  entry: CatalogEntry,
  { record, state, isHeardDirectly, slowRttMs }: Pick<
    ClusterMember,
    "record" | "state" | "isHeardDirectly" | "slowRttMs"
  >,
  relays: readonly NodeRecord[],
): CatalogInstance {
  const { service, instance, species, release, node, health, load, quicPort, tlsPort } = entry;
  const at = (transport: string, port: number) =>
    port === 0 ? [] : record.addresses.map((host) => `${transport}:${formatAddress(host, port)}`);
  const direct = [...at("quic", quicPort), ...at("tls", tlsPort), ...at("relay", record.nodePort)];
  const relayed = relays.flatMap(({ addresses, nodePort, nodeId }) =>
    addresses.slice(0, RELAY_HOSTS_MAX).map((host) => `relay:${formatAddress(host, nodePort)}/${nodeId}`)
  );
  return {
    service,
    instance,
    species,
    release: release ?? null,
    node: record.name,
    nodeId: node,
    region: record.region,
    zone: record.zone,
    health,
    ...(state === "suspect" ? { isSilent: true } : {}),
    ...slowRttMs !== undefined && { slowRttMs: Math.ceil(slowRttMs / SECOND) * SECOND },
    load: load / LOAD_MAX,
    endpoints: isHeardDirectly ? [...direct, ...relayed] : [...relayed, ...direct],
  };
}

/** Compares instance names numerically, so that hello@2 sorts before hello@10. */
const byNumber = new Intl.Collator("en", { numeric: true });

/** Sorts by service, node and instance. */
export function compareInstances(a: CatalogInstance, b: CatalogInstance): number {
  return compareText(a.service, b.service) || compareText(a.node, b.node) || compareText(a.nodeId, b.nodeId) ||
    byNumber.compare(a.instance, b.instance);
}
