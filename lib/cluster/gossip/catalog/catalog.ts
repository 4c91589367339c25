import { assert, CellError } from "../../../base/mod.ts";
import { AntiEntropy } from "./anti_entropy.ts";
import { assertOwnEntry, type CatalogEntry, keyOf, type NodeId, type OwnEntry } from "./instance_entry.ts";
import { RecordReceiver } from "./record_receiver.ts";
import { CatalogState } from "./catalog_state.ts";
import { type CatalogOptions, DEFAULTS } from "./catalog_options.ts";
import { Publisher } from "./publisher.ts";
import type { CatalogRecord, Signer, Verifier } from "./signed_record.ts";
import { ExpirySweep } from "./expiry_sweep.ts";
import { parseSync } from "./sync_message.ts";
import { CatalogCounters, type CatalogReport, type CatalogStats } from "./catalog_counters.ts";
import { isNodeId } from "../../../net/identity/mod.ts";

/** A pending broadcast. It replaces any queued broadcast with the same key. */
export interface Item {
  readonly key: string;
  readonly service: string;
  /** The bytes to broadcast, at most `ITEM_BYTES_MAX`. */
  readonly payload: Uint8Array;
}

/** The dependencies and options of a `Catalog`. */
export interface CatalogSetup {
  readonly self: NodeId;
  readonly sign: Signer;
  /** Verifies a record's signature. Must not throw on any input. */
  readonly verify: Verifier;
  /**
   * The first record version of this run: its start time in milliseconds since 1970, so that it exceeds the previous
   * run's versions.
   */
  readonly firstVersion: number;
  readonly options?: Partial<CatalogOptions>;
  /** Called when a service's visible entries change: once per input, after the input has been processed. */
  readonly onChange?: (service: string) => void;
}

/**
 * A merge with more new records than this rebroadcasts none of them. A few records mean lost gossip; many mean a join
 * or a healed partition.
 */
export const MERGE_REBROADCASTS_MAX = 16;

/**
 * The replicated list of service instances on all nodes. It signs and publishes this node's entries, and merges the
 * entries of other nodes. Every `nowMs` is wall-clock time in milliseconds since 1970. Input from the network is
 * untrusted: invalid input is counted and never causes a throw.
 */
export class Catalog {
  readonly #options: CatalogOptions;
  readonly #counters = new CatalogCounters();
  readonly #publisher: Publisher;
  readonly #state: CatalogState;
  readonly #receiver: RecordReceiver;
  readonly #antiEntropy: AntiEntropy;
  readonly #sweep: ExpirySweep;
  readonly #onChange: (service: string) => void;

  constructor({ self, sign, verify, firstVersion, options = {}, onChange = () => {} }: CatalogSetup) {
    assert(isNodeId(self), `a node's id has 32 hex digits; "${self}" is none`);
    this.#options = { ...DEFAULTS, ...options };
    this.#publisher = new Publisher(self, sign, firstVersion);
    this.#state = new CatalogState(self, this.#publisher, this.#counters, this.#options);
    this.#receiver = new RecordReceiver(verify, this.#state, this.#publisher, this.#counters);
    this.#antiEntropy = new AntiEntropy(this.#state.store);
    this.#sweep = new ExpirySweep(this.#state.store);
    this.#onChange = onChange;
  }

  /**
   * Publishes or updates an instance of this node, and returns the items to broadcast. Returns none if the entry is
   * unchanged, or if only its load changed too little or too soon (`LOAD_STEP`, `LOAD_INTERVAL_MS`). Throws
   * INVALID_ARGUMENT for an invalid entry, and RESOURCE_EXHAUSTED if this node has too many entries.
   */
  put(entry: OwnEntry, nowMs: number): Item[] {
    assertOwnEntry(entry);
    const { own } = this.#state.store;
    const held = own.records.get(keyOf(entry.service, entry.instance));
    const { entriesPerOwnerMax } = this.#options;
    if (held?.entry === undefined && own.entries >= entriesPerOwnerMax) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `publishing ${entry.instance} in the catalog: expected at most ${entriesPerOwnerMax} instances of this node, ` +
          "found one more; stop some of them",
      );
    }
    if (!this.#publisher.isWorthIt(entry, held?.entry, nowMs)) return [];
    return this.#told([this.#state.publish(entry, entry, nowMs)]);
  }

  /** Removes an instance of this node, and returns the items to broadcast; none if it was not published. */
  remove(service: string, instance: string, nowMs: number): Item[] {
    const held = this.#state.store.own.records.get(keyOf(service, instance));
    if (held?.entry === undefined) return [];
    return this.#told([this.#state.publish(held, undefined, nowMs)]);
  }

  /**
   * Processes a broadcast, and returns the items to broadcast in turn: the record if it was new, or a correction of
   * this node's own record.
   */
  receive(payload: Uint8Array, nowMs: number): Item[] {
    const taken = this.#receiver.take(payload, nowMs);
    return this.#told(taken === undefined ? [] : [taken.record]);
  }

  /** Starts a round of anti-entropy. Returns a digest of this catalog, for another node's `diff`. */
  digest(): Uint8Array {
    return this.#antiEntropy.digest();
  }

  /** Returns the reply to an anti-entropy message; call `merge` on the message first. An empty reply ends the round. */
  diff(message: Uint8Array): Uint8Array {
    const parsed = parseSync(message);
    return parsed === undefined ? new Uint8Array(0) : this.#antiEntropy.answer(parsed);
  }

  /**
   * Merges the records of an anti-entropy message. Returns the items to broadcast: corrections, and the new records if
   * they are few.
   */
  merge(message: Uint8Array, nowMs: number): Item[] {
    const parsed = parseSync(message);
    if (parsed === undefined) this.#receiver.refuse("malformed");
    const taken = (parsed?.records ?? []).flatMap((bytes) => this.#receiver.take(bytes, nowMs) ?? []);
    const updates = taken.filter(({ isCorrection }) => !isCorrection);
    const isFew = updates.length <= MERGE_REBROADCASTS_MAX;
    return this.#told(taken.filter(({ isCorrection }) => isFew || isCorrection).map(({ record }) => record));
  }

  /** Makes a node's entries visible, because it has joined or is alive again. */
  nodeJoined(node: NodeId, nowMs: number): void {
    const owner = this.#state.admit(node, nowMs);
    if (owner !== undefined) this.#state.show(owner);
    this.#told([]);
  }

  /** Hides at once the entries of a node that failed or left. They are deleted after `OWNER_GONE_MS`. */
  nodeFailed(node: NodeId, nowMs: number): void {
    const owner = this.#state.store.owners.get(node);
    if (owner !== undefined) this.#state.hide(owner, nowMs);
    this.#told([]);
  }

  /** Deletes the entries of a permanently removed node. `verify` must reject that node from now on. */
  nodeRemoved(node: NodeId, nowMs: number): void {
    this.nodeFailed(node, nowMs);
    const { owners, own } = this.#state.store;
    const owner = owners.get(node);
    if (owner !== undefined && owner !== own) this.#state.store.drop(owner);
  }

  /** The latest time at which `tick` must be called. */
  get nextAtMs(): number {
    return Math.min(this.#sweep.nextAtMs, this.#publisher.nextAtMs);
  }

  /**
   * Deletes expired records. Returns the items to broadcast: delayed load updates, and records republished after a
   * clock correction.
   */
  tick(nowMs: number): Item[] {
    this.#sweep.run(nowMs);
    const due = this.#publisher.due(nowMs).map((entry) => this.#state.publish(entry, entry, nowMs));
    return this.#told([...due, ...this.#state.republishStranded(nowMs)]);
  }

  /** The names of all services with visible entries. */
  services(): string[] {
    return this.#state.view.services();
  }

  /** Returns the visible entries of a service, unordered, in time linear in their number. */
  entries(service: string): CatalogEntry[] {
    return this.#state.view.entries(service);
  }

  /** Returns the names of a node's services, visible or not, in time linear in that node's entries. */
  servicesOf(node: NodeId): Set<string> {
    const records = this.#state.store.owners.get(node)?.records.values() ?? [];
    return new Set([...records].flatMap(({ entry }) => entry?.service ?? []));
  }

  /** All visible entries. */
  all(): CatalogEntry[] {
    return this.#state.view.all();
  }

  /** Returns and clears the warnings for the log. Each occurs once per owner, and at most `REPORTS_MAX` are queued. */
  takeReports(): CatalogReport[] {
    return this.#counters.takeReports();
  }

  get stats(): CatalogStats {
    const { owners, entries, tombstones } = this.#state.store;
    return { owners: owners.size, entries, tombstones, refused: { ...this.#counters.refused } };
  }

  /** Calls `onChange` for the changed services, and converts `records` to broadcast items. */
  #told(records: readonly CatalogRecord[]): Item[] {
    for (const service of this.#state.view.takeChanged()) this.#onChange(service);
    return records.map(({ node, key, service, bytes }) => ({ key: `${node}/${key}`, service, payload: bytes }));
  }
}
