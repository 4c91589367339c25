import type { Binary } from "./binary_string.ts";
import { type Address, ADDRESS_BYTES, mayTell } from "./compact_address.ts";
import { isSameItem, isSigned, type Item, itemIn, targetOf, VALUE_BYTES_MAX } from "./dht_item.ts";
import { K } from "./dht_options.ts";
import type { OwnNode } from "./own_node.ts";
import type { Id } from "./xor_distance.ts";
import type { LookupEvent, LookupResult } from "./iterative_lookup.ts";

/**
 * The number of nodes that must return the newest item before a read ends early. It is a majority, since fewer may all
 * have missed a write.
 */
const AGREEING_COPIES = K / 2 + 1;
/** The maximum number of peers that one lookup collects. */
export const FOUND_PEERS_MAX = 2_000;

/** The item to look for. */
export interface ItemRequest {
  readonly target: Id;
  /** The salt of the mutable item, which answers do not carry. If undefined, only an immutable item is accepted. */
  readonly salt: Binary | undefined;
  /**
   * A "read" ends early when it finds an immutable item, or when `AGREEING_COPIES` nodes have returned the newest
   * mutable one. A "write" asks all of the nearest nodes, because storing an item needs a token from each.
   */
  readonly purpose: "read" | "write";
  /** Called for each distinct valid item that is found. */
  onItem?: ((item: Item) => void) | undefined;
  onEvent?: ((event: LookupEvent) => void) | undefined;
}

/** The result of `findItem`. */
export interface ItemResult extends LookupResult {
  /** The valid item with the highest sequence number. */
  readonly item: Item | undefined;
  /** The addresses of the nodes that returned the item; "" stands for this node. */
  readonly storingNodes: ReadonlySet<Address>;
}

/** The result of `findPeers`. */
export interface PeersResult extends LookupResult {
  readonly peers: readonly Address[];
}

/** Reports whether `one` supersedes `other`. Equal sequence numbers are ordered by value, so all readers agree. */
export function isNewer(one: Item, other: Item | undefined): boolean {
  if (other === undefined || one.key === undefined) return other === undefined;
  return other.key === undefined || one.seq > other.seq || (one.seq === other.seq && one.value > other.value);
}

/** Looks for an item, in the node's own store too. Forged items are ignored. */
export function findItem(
  node: OwnNode,
  request: ItemRequest,
  nowMs: number,
  onDone: (found: ItemResult) => void,
): void {
  const { target, salt, purpose, onItem, onEvent } = request;
  const { cryptography } = node;
  const seen: Item[] = [];
  let newest: Item | undefined;
  let storingNodes = new Set<Address>();
  const consider = (item: Item | undefined, storingNode: Address): void => {
    if (item === undefined) return;
    if (!seen.some((other) => isSameItem(other, item) && other.key === item.key)) {
      if (item.value.length > VALUE_BYTES_MAX || targetOf(item, cryptography) !== target) return;
      // Check the kind: a public key can also be a valid bencoded value, so a mutable and an immutable item can share a
      // target.
      if ((item.key === undefined) !== (salt === undefined)) return;
      if (item.key !== undefined && !isSigned(item, cryptography)) return;
      seen.push(item);
      onItem?.(item);
      if (isNewer(item, newest)) {
        newest = item;
        storingNodes = new Set();
      }
    }
    if (isSameItem(newest!, item)) storingNodes.add(storingNode);
  };
  const isCertain = (isAtTarget: boolean): boolean =>
    purpose === "read" && newest !== undefined &&
    (newest.key === undefined || (isAtTarget && storingNodes.size >= AGREEING_COPIES));
  consider(node.items.get(target, nowMs), "");
  if (isCertain(false)) return onDone({ target, closest: [], hops: 0, queries: 0, item: newest, storingNodes });
  node.lookup({
    method: "get",
    target,
    count: K,
    onEvent,
    isEnough({ address, values }, isAtTarget) {
      consider(itemIn(values, salt ?? ""), address);
      return isCertain(isAtTarget);
    },
    onDone: (result) => onDone({ ...result, item: newest, storingNodes }),
  }, nowMs);
}

/** Looks for the peers of an info-hash, in the node's own store too. */
export function findPeers(node: OwnNode, target: Id, nowMs: number, onDone: (found: PeersResult) => void): void {
  const peers = new Set(node.peers.peers(target, FOUND_PEERS_MAX, nowMs));
  node.lookup({
    method: "get_peers",
    target,
    count: K,
    isEnough({ address, values }) {
      const told = values.get("values");
      for (const peer of Array.isArray(told) ? told : []) {
        const isAddress = typeof peer === "string" &&
          (peer.length === ADDRESS_BYTES[4] || peer.length === ADDRESS_BYTES[6]);
        if (isAddress && mayTell(address, peer) && node.admits(peer) && peers.size < FOUND_PEERS_MAX) peers.add(peer);
      }
      return false;
    },
    onDone: (result) => onDone({ ...result, peers: [...peers] }),
  }, nowMs);
}
