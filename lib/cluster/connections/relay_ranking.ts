import { isIP } from "node:net";
import { CellError, isPrivateAddress } from "../../base/mod.ts";
import type { ClusterMember, NodeRecord } from "../gossip/mod.ts";

/** How many members relay connections to a node behind NAT. With two, one may fail. */
export const RELAYS_PER_NODE = 2;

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
 * Reports whether a member that connects from `host` is evidently behind NAT, which spares it the wait for `reachBack`.
 * Throws UNAVAILABLE if this agent has not heard of the member since it started.
 *
 * A home machine may also connect from its own IPv6 address while the router's firewall blocks inbound connections. So
 * a member that calls over the internet and whose first address is private must also pass `isReachable`.
 */
export async function isBehindRouter(
  member: Pick<ClusterMember, "record" | "isHeardDirectly"> | undefined,
  host: string,
  isReachable: (record: NodeRecord) => Promise<boolean>,
): Promise<boolean> {
  if (member === undefined) throw unknownCaller();
  const { record, isHeardDirectly } = member;
  const source = host.replace(/^\[(?:::ffff:(?=.*\.))?|\]$/g, "");
  if (source === "" || LOOPBACK.test(source)) return false;
  if (!isHeardDirectly && record.addresses.every((address) => address !== source && isIP(address) !== 0)) return true;
  if (!isPrivateAddress(record.addresses[0]!) || isPrivateAddress(source)) return false;
  // Such a member is most likely behind a router, so an attempt without a result counts as a miss.
  return !await isReachable(record).catch(() => false);
}

/**
 * Reports whether a new connection gets to a member. Throws UNAVAILABLE unless this agent has the record in which the
 * member has `addresses` and `nodePort`, since an attempt with an older record proves nothing.
 */
export async function reachBack(
  record: NodeRecord | undefined,
  addresses: readonly string[],
  nodePort: number,
  isReachable: (record: NodeRecord) => Promise<boolean>,
): Promise<boolean> {
  if (record?.nodePort !== nodePort || record.addresses.join() !== addresses.join()) throw unknownCaller();
  return await isReachable(record);
}

function unknownCaller(): CellError {
  return new CellError("UNAVAILABLE", "this agent does not know the caller's addresses yet", { retryable: true });
}

function scoreOf({ addresses, isAuthority }: NodeRecord): number {
  return (isPrivateAddress(addresses[0]!) ? 0 : 2) + (isAuthority ? 1 : 0);
}
