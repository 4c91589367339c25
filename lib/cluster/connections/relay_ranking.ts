import { isIP } from "node:net";
import type { ClusterMember, NodeRecord } from "../gossip/mod.ts";

/** How many members carry connections to a node behind a router. With two, one may fail. */
export const RELAYS_PER_NODE = 2;

/** RFC 1918, RFC 6598 (CGNAT), link-local and unique local addresses. */
const PRIVATE =
  /^(?:10\.|192\.168\.|172\.(?:1[6-9]|2\d|3[01])\.|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.|169\.254\.|f[cd][0-9a-f]{2}:)/i;
const LOOPBACK = /^(?:127\.|::1$|localhost$)/;

/**
 * The living members that could carry connections to `node`, the best first. Every node computes the same order from the
 * records: a public address, then the authority, which every member has reached once, then the agent that runs longest.
 */
export function rankRelays(members: readonly Pick<ClusterMember, "state" | "record">[], node: string): NodeRecord[] {
  return members
    .filter(({ state }) => state === "alive" || state === "suspect")
    .map(({ record }) => record)
    .filter(({ nodeId, addresses, isBehindRouter }) =>
      nodeId !== node && !isBehindRouter && !LOOPBACK.test(addresses[0]!)
    )
    .sort((a, b) => scoreOf(b) - scoreOf(a) || a.startedAtMs - b.startedAtMs || (a.nodeId < b.nodeId ? -1 : 1));
}

/**
 * Whether a member whose connection comes from `host` is behind a router. A member that names itself by a DNS name is taken
 * to be reachable there.
 */
export function isBehindRouter(
  member: Pick<ClusterMember, "record" | "isHeardDirectly"> | undefined,
  host: string,
): boolean {
  const source = host.replace(/^\[(?:::ffff:(?=.*\.))?|\]$/g, "");
  if (member === undefined || member.isHeardDirectly || source === "" || LOOPBACK.test(source)) return false;
  return member.record.addresses.every((address) => address !== source && isIP(address) !== 0);
}

function scoreOf({ addresses, isAuthority }: NodeRecord): number {
  return (PRIVATE.test(addresses[0]!) ? 0 : 2) + (isAuthority ? 1 : 0);
}
