import { MINUTE, SECOND } from "../../base/mod.ts";
import type { Binary } from "./binary_string.ts";
import { type Address, ipOf, scopeOf, subnetOf } from "./compact_address.ts";

/** Kademlia's K: a bucket holds so many nodes, and so many nodes hold an item. */
export const K = 20;
/** An answer names so many nodes (BEP 5). With an item of 1,000 bytes, more would not fit a packet. */
export const ANSWER_NODES = 8;
/** Queries that a lookup has in flight while it approaches its target. */
export const ALPHA = 5;
/** After this a query is sent once more, and its lookup goes on without it. */
export const SHORT_TIMEOUT_MS = 1 * SECOND;
/** After this a query has failed. */
export const FULL_TIMEOUT_MS = 15 * SECOND;
/** A stored item goes after this unless it is put again (BEP 44). */
export const ITEM_LIFETIME_MS = 120 * MINUTE;

/** The addresses to which the limits by IP address and subnet apply. */
export type Limited = "all" | "remote" | "none";

/** How a node behaves. */
export interface DhtOptions {
  /** Asks and never answers (BEP 43): for a node that others cannot reach. @default false */
  readonly isReadOnly: boolean;
  /** "remote" exempts loopback. @default "remote" */
  readonly limited: Limited;
  /** Items that it stores for others; each takes up to 1.5 KB. @default 10_000 */
  readonly itemsMax: number;
  /** Info-hashes that it keeps peers for. @default 2_000 */
  readonly swarmsMax: number;
}

/** The options of a node that is told nothing else. */
export const DEFAULTS: DhtOptions = { isReadOnly: false, limited: "remote", itemsMax: 10_000, swarmsMax: 2_000 };

/** Whether the limits apply to an address. */
export function isLimited(limited: Limited, address: Address): boolean {
  return limited === "all" || (limited === "remote" && scopeOf(address) !== "loopback");
}

/**
 * The part of an address of which a table, and a lookup, takes one node only. That is the subnet on the internet. In a
 * private network it is the IP address, since all machines share a subnet there.
 */
export function addressGroupOf(limited: Limited, address: Address): Binary {
  if (!isLimited(limited, address)) return address;
  return scopeOf(address) === "private" ? ipOf(address) : subnetOf(address);
}

/** The sender of a packet, for the rate limit: an IPv4 address, or the /64 that one machine on the internet has. */
export function senderOf(address: Address): Binary {
  return address.length > 6 && scopeOf(address) === "public" ? subnetOf(address) : ipOf(address);
}
