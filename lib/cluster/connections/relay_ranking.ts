import { isIP } from "node:net";
import { CellError, isPrivateAddress } from "../../base/mod.ts";
import type { ClusterMember, NodeRecord } from "../gossip/mod.ts";

/** How many members carry connections to a node behind a router. With two, one may fail. */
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
 * Whether a member whose connection comes from `host` is behind a router. A member that names itself by a DNS name is taken
 * to be reachable there. Throws UNAVAILABLE for a member that this agent has not heard of since its start.
 *
 * A machine at home may also speak from its own address of IPv6, to which the router's firewall lets no connection in. So a member
 * with a private first address that calls over the internet has to pass `isReachable`.
 */
export async function isBehindRouter(
  member: Pick<ClusterMember, "record" | "isHeardDirectly"> | undefined,
  host: string,
  isReachable: (record: NodeRecord) => Promise<boolean>,
): Promise<boolean> {
  if (member === undefined) {
    throw new CellError("UNAVAILABLE", "this agent does not know the caller's addresses yet", { retryable: true });
  }
  const { record, isHeardDirectly } = member;
  const source = host.replace(/^\[(?:::ffff:(?=.*\.))?|\]$/g, "");
  if (source === "" || LOOPBACK.test(source)) return false;
  if (!isHeardDirectly && record.addresses.every((address) => address !== source && isIP(address) !== 0)) return true;
  return isPrivateAddress(record.addresses[0]!) && !isPrivateAddress(source) && !await isReachable(record);
}

function scoreOf({ addresses, isAuthority }: NodeRecord): number {
  return (isPrivateAddress(addresses[0]!) ? 0 : 2) + (isAuthority ? 1 : 0);
}
