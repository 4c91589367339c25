import { MINUTE } from "../../base/mod.ts";
import type { Binary } from "./binary_string.ts";
import { ipOf } from "./compact_address.ts";
import { isSameItem, type Item, saltOf, targetOf } from "./dht_item.ts";
import { ITEM_LIFETIME_MS, K } from "./dht_options.ts";
import type { OwnNode } from "./own_node.ts";
import type { Id } from "./xor_distance.ts";
import { findItem, findPeers, isNewer, type ItemResult } from "./item_and_peer_search.ts";
import { announcePeer, putItem, storingNodesOf } from "./send_put_and_announce.ts";

/** The interval at which an item is put again (BEP 44). */
export const REPUBLISH_MS = 60 * MINUTE;
/** The interval at which a peer is announced again. */
export const REANNOUNCE_MS = 15 * MINUTE;
/**
 * If republishing an item was skipped because the nearest nodes still had it, it is republished this long before their
 * copies expire.
 */
const EXPIRY_MARGIN_MS = 10 * MINUTE;
/** The delay before an entry is republished if too few nodes stored it. It doubles with each retry. */
const RETRY_MS = 1 * MINUTE;
/** The maximum number of concurrent republishing rounds. */
const ROUNDS_MAX = 8;

/** An entry that a node republishes: an item, or the node's own address under an info-hash. */
export type PublishedEntry = { readonly item: Item } | { readonly infoHash: Id; readonly port: number };

interface RepublishJob {
  kept: PublishedEntry;
  dueAtMs: number;
  writtenAtMs: number;
  retryMs: number;
  /**
   * The number of nodes that stored the entry when it was last published, and the routing table's size at that time.
   */
  copies: number;
  tableSize: number;
  /** This node's public IP address at the last round. */
  ip?: Binary | undefined;
}

/**
 * Periodically rewrites the entries that this node has published. Storing nodes never republish, so an item expires two
 * hours after its last publisher stops.
 *
 * The back-off rule (BEP 44): a round is skipped if all 20 nearest nodes have the item. Their copies may be as old as
 * this node's last write, so the last round before those expire is never skipped.
 */
export class Republisher {
  readonly #jobs = new Map<string, RepublishJob[]>();
  #running = 0;

  constructor(private readonly node: OwnNode) {}

  /**
   * Sets the entries to republish under `name`, replacing earlier entries. `copies` is the number of copies just
   * written; with 0, the entries are due at once.
   */
  keep(name: string, all: readonly PublishedEntry[], copies: number, nowMs: number): void {
    const jobs = all.map((kept) => ({ kept, dueAtMs: 0, writtenAtMs: -Infinity, retryMs: 0, copies, tableSize: 0 }));
    if (copies > 0) { for (const job of jobs) this.#written(job, copies, nowMs); }
    this.#jobs.set(name, jobs);
  }

  drop(name: string): void {
    this.#jobs.delete(name);
  }

  /**
   * Starts republishing the entries that are due. An entry with too few copies is republished early once a small
   * routing table has grown, and a peer announcement once this node's IP address has changed.
   */
  runDue(): void {
    const { nowMs, table } = this.node;
    if (table.size === 0 && this.node.isReadOnly) return;
    const ip = this.#ip();
    for (const jobs of this.#jobs.values()) {
      for (const job of jobs) {
        if (this.#running === ROUNDS_MAX) return;
        const hasGrown = job.copies < K && job.tableSize < K && table.size > job.tableSize;
        const hasMoved = job.ip !== ip && "infoHash" in job.kept && nowMs >= job.writtenAtMs + RETRY_MS;
        if (job.dueAtMs <= nowMs || ((hasGrown || hasMoved) && job.dueAtMs !== Infinity)) this.#begin(job);
      }
    }
  }

  #begin(job: RepublishJob): void {
    const { node } = this;
    const { kept } = job;
    let isUnderWay = false;
    job.dueAtMs = Infinity;
    this.#running++;
    const end = (): void => {
      this.#running--;
      if (isUnderWay) this.runDue();
    };
    const onWritten = ({ copies }: { copies: number }): void => {
      this.#written(job, copies, node.nowMs);
      end();
    };
    if ("item" in kept) {
      const target = targetOf(kept.item, node.cryptography);
      findItem(node, { target, salt: saltOf(kept.item), purpose: "write" }, node.nowMs, (found) => {
        // If the DHT has a newer version of the item, from another writer with the same key, republish that version
        // from now on.
        const item = found.item !== undefined && isNewer(found.item, kept.item) ? found.item : kept.item;
        job.kept = { item };
        if (!this.#maySkip(job, item, found)) return putItem(node, found, { item }, node.nowMs, onWritten);
        job.dueAtMs = job.writtenAtMs + ITEM_LIFETIME_MS - EXPIRY_MARGIN_MS;
        end();
      });
    } else {
      const { infoHash, port } = kept;
      findPeers(node, infoHash, node.nowMs, (found) => announcePeer(node, found, port, node.nowMs, onWritten));
    }
    isUnderWay = true;
  }

  #maySkip({ writtenAtMs, copies }: RepublishJob, item: Item, found: ItemResult): boolean {
    if (copies < K || this.node.nowMs >= writtenAtMs + ITEM_LIFETIME_MS - EXPIRY_MARGIN_MS) return false;
    if (found.item === undefined || !isSameItem(found.item, item) || found.storingNodes.size < K) return false;
    return storingNodesOf(this.node, found).others.every(({ address }) => found.storingNodes.has(address));
  }

  #written(job: RepublishJob, copies: number, nowMs: number): void {
    const tableSize = this.node.table.size;
    const usualMs = "item" in job.kept ? REPUBLISH_MS : REANNOUNCE_MS;
    const isTooFew = copies < Math.max(Math.min(K, tableSize) / 2, 1);
    job.retryMs = isTooFew ? Math.min(Math.max(2 * job.retryMs, RETRY_MS), usualMs) : 0;
    Object.assign(job, { copies, tableSize, writtenAtMs: nowMs, dueAtMs: nowMs + (job.retryMs || usualMs) });
    job.ip = this.#ip();
  }

  #ip(): Binary | undefined {
    return this.node.address && ipOf(this.node.address);
  }
}
