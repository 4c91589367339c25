import { MINUTE, SECOND } from "../../base/mod.ts";
import type { Binary } from "./binary_string.ts";
import { type Address, ipOf, scopeOf, subnetOf } from "./compact_address.ts";

/** Kademlia's K: the size of a bucket, and the number of nodes that store an item. */
export const K = 20;
/** The number of nodes listed in an answer (BEP 5). With an item of 1,000 bytes, more would not fit into a packet. */
export const ANSWER_NODES = 8;
/** Queries that a lookup has in flight while it approaches its target. */
export const ALPHA = 5;
/** The time after which an unanswered query is resent once, and its lookup stops waiting for it. */
export const SHORT_TIMEOUT_MS = 1 * SECOND;
/** The time after which an unanswered query fails. */
export const FULL_TIMEOUT_MS = 15 * SECOND;
/** The time after which a stored item expires unless it is put again (BEP 44). */
export const ITEM_LIFETIME_MS = 120 * MINUTE;

/** The addresses to which the limits by IP address and subnet apply. */
export type Limited = "all" | "remote" | "none";

/** The options of a `DhtNode`. */
export interface DhtOptions {
  /**
   * Whether the node only sends queries and never answers them (BEP 43), because others cannot reach it. @default false
   */
  readonly isReadOnly: boolean;
  /** The addresses to which the limits by IP address and subnet apply. "remote" exempts loopback. @default "remote" */
  readonly limited: Limited;
  /** Whether the node may send to an address, accept its packets and report it. @default every address */
  readonly admits: (address: Address) => boolean;
  /** The maximum number of items stored for other nodes. Each uses up to 1.5 KB. @default 10_000 */
  readonly itemsMax: number;
  /** The maximum number of info-hashes for which peers are stored. @default 2_000 */
  readonly swarmsMax: number;
}

/** The default `DhtOptions`. */
export const DEFAULTS: DhtOptions = {
  isReadOnly: false,
  limited: "remote",
  admits: () => true,
  itemsMax: 10_000,
  swarmsMax: 2_000,
};

/** Whether the rate and routing table limits by IP address and subnet apply to `address`. */
export function isLimited(limited: Limited, address: Address): boolean {
  return limited === "all" || (limited === "remote" && scopeOf(address) !== "loopback");
}

/**
 * Returns an address's group, from which a routing table or a lookup accepts only one node. On the internet, the group
 * is the subnet. In a private network it is the IP address, since all machines there share a subnet.
 */
export function addressGroupOf(limited: Limited, address: Address): Binary {
  if (!isLimited(limited, address)) return address;
  return scopeOf(address) === "private" ? ipOf(address) : subnetOf(address);
}

/** The sender of a packet, for the rate limit: an IPv4 address, or the /64 that one machine on the internet has. */
export function senderOf(address: Address): Binary {
  return address.length > 6 && scopeOf(address) === "public" ? subnetOf(address) : ipOf(address);
}
