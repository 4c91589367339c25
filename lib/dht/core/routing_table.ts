import type { Binary } from "./binary_string.ts";
import type { Address } from "./compact_address.ts";
import { addressGroupOf, K, type Limited } from "./dht_options.ts";
import { compareDistance, headOf, type Id, ID_BITS, sharedBits } from "./xor_distance.ts";
import type { Contact } from "./krpc.ts";
import { isSecureId } from "./secure_node_id.ts";

/** The maximum number of replacement candidates per bucket. */
export const REPLACEMENTS_MAX = 8;
/** A node is removed from the table after this many consecutive unanswered queries. */
export const FAILURES_MAX = 2;

/** A node in the routing table. It has answered at least one query. */
export interface TableEntry extends Contact {
  readonly head: number;
  /** Whether the node's id is derived from its IP address, as BEP 42 requires. */
  readonly isVerified: boolean;
  heardAtMs: number;
  failures: number;
}

interface Bucket {
  entries: TableEntry[];
  /** The candidates for a free slot, newest last. They may never have answered. */
  replacements: Contact[];
}

/**
 * Kademlia's k-buckets. Bucket N has nodes that share exactly N leading bits with this node. The last one has all that share
 * more, and splits when it is full. A node that answers is never pushed out by a newcomer, unless only the newcomer is verified.
 */
export class RoutingTable {
  readonly #buckets: Bucket[] = [{ entries: [], replacements: [] }];
  readonly #byAddressGroup = new Map<Binary, TableEntry>();

  constructor(readonly id: Id, private readonly limited: Limited) {}

  get size(): number {
    return this.#byAddressGroup.size;
  }

  /** The number of nodes in each bucket, the farthest first. */
  get bucketSizes(): number[] {
    return this.#buckets.map(({ entries }) => entries.length);
  }

  /** The index of the last bucket: about log2(nodes of the network / K). */
  get depth(): number {
    return this.#buckets.length - 1;
  }

  entries(): IterableIterator<TableEntry> {
    return this.#byAddressGroup.values();
  }

  /** Records an answer from a node: inserts the node, refreshes its entry, or queues it as a replacement. */
  answered({ id, address }: Contact, nowMs: number): void {
    if (id === this.id) return;
    const sameGroup = this.#byAddressGroup.get(addressGroupOf(this.limited, address));
    if (sameGroup?.id === id && sameGroup.address === address) {
      sameGroup.heardAtMs = nowMs;
      sameGroup.failures = 0;
      return;
    }
    // Replace the group's entry only if the same address has a new id, or if the entry has stopped answering.
    if (sameGroup !== undefined && sameGroup.address !== address && sameGroup.failures === 0) return;
    if (sameGroup !== undefined) this.#remove(sameGroup);
    const sameId = this.#bucketOf(id).entries.find((entry) => entry.id === id);
    if (sameId?.failures === 0) return;
    if (sameId !== undefined) this.#remove(sameId);
    this.#insert({ id, address, head: headOf(id), isVerified: isSecureId(id, address), heardAtMs: nowMs, failures: 0 });
  }

  /**
   * Records an incoming query, whose source may be forged. Returns whether the sender would be inserted if it answered
   * a ping.
   */
  asked(contact: Contact, nowMs: number): boolean {
    const sameGroup = this.#byAddressGroup.get(addressGroupOf(this.limited, contact.address));
    if (sameGroup !== undefined) {
      if (sameGroup.address !== contact.address) return sameGroup.failures > 0;
      if (sameGroup.id !== contact.id || sameGroup.failures > 0) return true;
      sameGroup.heardAtMs = nowMs;
      return false;
    }
    if (contact.id === this.id) return false;
    const bucket = this.#bucketOf(contact.id);
    if (bucket.entries.length < K || bucket === this.#buckets.at(-1)) return true;
    if (victimIn(bucket, isSecureId(contact.id, contact.address)) !== undefined) return true;
    wait(bucket, contact);
    return false;
  }

  /** Records an unanswered query. Returns the node's entry if that removed it from the table. */
  failed(address: Address): TableEntry | undefined {
    const entry = this.#byAddressGroup.get(addressGroupOf(this.limited, address));
    if (entry?.address !== address || ++entry.failures < FAILURES_MAX) return undefined;
    this.#remove(entry);
    return entry;
  }

  /** Removes the entries at other addresses. */
  retain(isKept: (address: Address) => boolean): void {
    for (const entry of this.#byAddressGroup.values()) if (!isKept(entry.address)) this.#remove(entry);
  }

  /** Removes and returns the newest replacement candidate of each bucket that has room. */
  takeReplacements(): Contact[] {
    const isOpen = (bucket: Bucket): boolean => bucket.entries.length < K || victimIn(bucket, false) !== undefined;
    return this.#buckets.filter(isOpen).flatMap(({ replacements }) => replacements.pop() ?? []);
  }

  /** The nodes nearest to `target`, the nearest first. Nodes that have missed their last query are left out. */
  closest(target: Id, count: number): TableEntry[] {
    const found: TableEntry[] = [];
    const own = Math.min(sharedBits(this.id, target), this.depth);
    select(found, this.#buckets[own]!.entries, target, count);
    // Scan all deeper buckets: they all differ from the target at the same bit, so any of them may hold the next
    // nearest node.
    const isEnough = found.length === count;
    for (let at = own + 1; !isEnough && at <= this.depth; at++) {
      select(found, this.#buckets[at]!.entries, target, count);
    }
    for (let at = own - 1; at >= 0 && found.length < count; at--) {
      select(found, this.#buckets[at]!.entries, target, count);
    }
    return found;
  }

  #insert(entry: TableEntry): void {
    let bucket = this.#bucketOf(entry.id);
    while (bucket.entries.length === K && bucket === this.#buckets.at(-1) && this.depth < ID_BITS - 1) {
      this.#split(bucket);
      bucket = this.#bucketOf(entry.id);
    }
    if (bucket.entries.length === K) {
      const victim = victimIn(bucket, entry.isVerified);
      if (victim === undefined) return wait(bucket, entry);
      this.#remove(victim);
    }
    bucket.entries.push(entry);
    this.#byAddressGroup.set(addressGroupOf(this.limited, entry.address), entry);
  }

  #split(last: Bucket): void {
    const { depth } = this;
    const isNearer = ({ id }: Contact): boolean => sharedBits(this.id, id) > depth;
    this.#buckets.push({ entries: last.entries.filter(isNearer), replacements: [] });
    last.entries = last.entries.filter((entry) => !isNearer(entry));
  }

  #remove(entry: TableEntry): void {
    const { entries } = this.#bucketOf(entry.id);
    entries.splice(entries.indexOf(entry), 1);
    this.#byAddressGroup.delete(addressGroupOf(this.limited, entry.address));
  }

  #bucketOf(id: Id): Bucket {
    return this.#buckets[Math.min(sharedBits(this.id, id), this.depth)]!;
  }
}

/** Returns the entry to evict for a new node, if there is one. */
function victimIn({ entries }: Bucket, isNewcomerVerified: boolean): TableEntry | undefined {
  return entries.find(({ failures }) => failures > 0) ??
    (isNewcomerVerified ? entries.findLast(({ isVerified }) => !isVerified) : undefined);
}

function wait({ replacements }: Bucket, { id, address }: Contact): void {
  const before = replacements.findIndex((one) => one.address === address);
  if (before !== -1 || replacements.length === REPLACEMENTS_MAX) replacements.splice(Math.max(before, 0), 1);
  replacements.push({ id, address });
}

/**
 * Merges `entries` into the sorted list `found`, keeping the `count` nearest. This runs for every answer that the node
 * sends.
 */
function select(found: TableEntry[], entries: readonly TableEntry[], target: Id, count: number): void {
  const head = headOf(target);
  for (const entry of entries) {
    if (entry.failures > 0) continue;
    const distance = (entry.head ^ head) >>> 0;
    let at = found.length;
    for (; at > 0; at--) {
      const other = found[at - 1]!;
      if ((distance - ((other.head ^ head) >>> 0) || compareDistance(target, entry.id, other.id)) >= 0) break;
      if (at < count) found[at] = other;
    }
    if (at < count) found[at] = entry;
  }
}
