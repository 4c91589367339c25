import { assert, CellError } from "../../../base/mod.ts";
import { AntiEntropy } from "./anti_entropy.ts";
import { assertOwnEntry, type CatalogEntry, isNodeId, keyOf, type NodeId, type OwnEntry } from "./instance_entry.ts";
import { RecordReceiver } from "./record_receiver.ts";
import { CatalogState } from "./catalog_state.ts";
import { type CatalogOptions, DEFAULTS } from "./catalog_options.ts";
import { Publisher } from "./publisher.ts";
import type { CatalogRecord, Signer, Verifier } from "./signed_record.ts";
import { ExpirySweep } from "./expiry_sweep.ts";
import { parseSync } from "./sync_message.ts";
import { CatalogCounters, type CatalogReport, type CatalogStats } from "./catalog_counters.ts";

/** Something to be broadcast; one with the same key that still waits for that is replaced by it. */
export interface Item {
  readonly key: string;
  /** At most `ITEM_BYTES_MAX`. */
  readonly payload: Uint8Array;
}

/** What a catalog is made from. */
export interface CatalogSetup {
  readonly self: NodeId;
  readonly sign: Signer;
  /** Does not throw, whatever it is given. */
  readonly verify: Verifier;
  /** Milliseconds since 1970 at this start: its versions are above those of the previous run. */
  readonly firstVersion: number;
  readonly options?: Partial<CatalogOptions>;
  /** A service's visible entries have changed; told once per input, after it was taken. */
  readonly onChange?: (service: string) => void;
}

/**
 * The most new records of one merge that are rebroadcast: a few are what gossip lost, many are a node that joins or a
 * partition's end.
 */
export const MERGE_REBROADCASTS_MAX = 16;
/** What an owner and a record take in memory beside their bytes: measured by `testing/benchmark.ts`, rounded up. */
const OWNER_BYTES = 1_000;
const RECORD_BYTES = 1_000;

/**
 * Which instances there are, on all nodes: this node's own entries, which it signs and spreads, and everybody else's as
 * they come. Every `nowMs` is the wall clock, in milliseconds since 1970. Bytes from outside may be anything: what is
 * refused is counted, and nothing is thrown.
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
   * Publishes an instance of this node, in place of what was published of it, and gives what to broadcast: nothing where
   * that would say the same, or only another load that is not worth it yet (`LOAD_STEP`, `LOAD_INTERVAL_MS`). Throws
   * INVALID_ARGUMENT for what is no entry and RESOURCE_EXHAUSTED where this node has too many.
   */
  put(entry: OwnEntry, nowMs: number): Item[] {
    assertOwnEntry(entry);
    const { own } = this.#state.store;
    const held = own.records.get(keyOf(entry.service, entry.instance));
    const { entriesPerOwnerMax } = this.#options;
    if (held?.entry === undefined && own.entries >= entriesPerOwnerMax) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `publishing ${entry.instance} in the catalogue: expected at most ${entriesPerOwnerMax} instances of this node, ` +
          "found one more; stop some of them",
      );
    }
    if (!this.#publisher.isWorthIt(entry, held?.entry, nowMs)) return [];
    return this.#told([this.#state.publish(entry, entry, nowMs)]);
  }

  /** Takes an instance of this node away and gives what to broadcast; nothing when there is none. */
  remove(service: string, instance: string, nowMs: number): Item[] {
    const held = this.#state.store.own.records.get(keyOf(service, instance));
    if (held?.entry === undefined) return [];
    return this.#told([this.#state.publish(held, undefined, nowMs)]);
  }

  /** Takes a broadcast, and gives what to broadcast because of it: the same if it was new, or a correction of ours. */
  receive(payload: Uint8Array, nowMs: number): Item[] {
    const taken = this.#receiver.take(payload, nowMs);
    return this.#told(taken === undefined ? [] : [taken.record]);
  }

  /** Begins a round of anti-entropy: what this node holds, for another one's `diff`. */
  digest(): Uint8Array {
    return this.#antiEntropy.digest();
  }

  /** The answer to a message of anti-entropy, after its `merge`; empty when there is nothing to say and the round is over. */
  diff(message: Uint8Array): Uint8Array {
    const parsed = parseSync(message);
    return parsed === undefined ? new Uint8Array(0) : this.#antiEntropy.answer(parsed);
  }

  /**
   * Takes the records in a message of anti-entropy and gives what to broadcast: corrections, and the new records if they are few.
   */
  merge(message: Uint8Array, nowMs: number): Item[] {
    const parsed = parseSync(message);
    if (parsed === undefined) this.#receiver.refuse("malformed");
    const taken = (parsed?.records ?? []).flatMap((bytes) => this.#receiver.take(bytes, nowMs) ?? []);
    const updates = taken.filter(({ isCorrection }) => !isCorrection);
    const isFew = updates.length <= MERGE_REBROADCASTS_MAX;
    return this.#told(taken.filter(({ isCorrection }) => isFew || isCorrection).map(({ record }) => record));
  }

  /** A node is a member and alive, for the first time or again: what is held of it is seen. */
  nodeJoined(node: NodeId, nowMs: number): void {
    const owner = this.#state.admit(node, nowMs);
    if (owner !== undefined) this.#state.show(owner);
    this.#told([]);
  }

  /** A node has failed: what it has is hidden at once, and forgotten after `OWNER_GONE_MS`. */
  nodeFailed(node: NodeId, nowMs: number): void {
    const owner = this.#state.store.owners.get(node);
    if (owner !== undefined) this.#state.hide(owner, nowMs);
    this.#told([]);
  }

  /** A node has left: as if it had failed, for it may come back as it was. */
  nodeLeft(node: NodeId, nowMs: number): void {
    this.nodeFailed(node, nowMs);
  }

  /** A node is no member any more and will not be one again: it is forgotten. `verify` has to refuse it from now on. */
  nodeRemoved(node: NodeId, nowMs: number): void {
    this.nodeFailed(node, nowMs);
    const { owners, own } = this.#state.store;
    const owner = owners.get(node);
    if (owner !== undefined && owner !== own) this.#state.store.drop(owner);
  }

  /** When `tick` has something to do, at the latest. */
  get nextAtMs(): number {
    return Math.min(this.#sweep.nextAtMs, this.#publisher.nextAtMs);
  }

  /** Forgets what is too old, and gives what was held back or has to be said again after the clock was set right. */
  tick(nowMs: number): Item[] {
    this.#sweep.run(nowMs);
    const due = this.#publisher.due(nowMs).map((entry) => this.#state.publish(entry, entry, nowMs));
    return this.#told([...due, ...this.#state.republishStranded(nowMs)]);
  }

  /** The names of all services with visible entries. */
  services(): string[] {
    return this.#state.view.services();
  }

  /** The visible entries of a service, in no order; takes as long as they are many. */
  entries(service: string): CatalogEntry[] {
    return this.#state.view.entries(service);
  }

  /** The names of the services that a node has, visible or not; takes as long as its own entries are many. */
  servicesOf(node: NodeId): Set<string> {
    const records = this.#state.store.owners.get(node)?.records.values() ?? [];
    return new Set([...records].flatMap(({ entry }) => entry?.service ?? []));
  }

  /** The visible entries whose schema has this fingerprint, in no order. */
  entriesOfSpecies(species: string): CatalogEntry[] {
    return this.#state.view.entriesOfSpecies(species);
  }

  /** All visible entries. */
  all(): CatalogEntry[] {
    return this.#state.view.all();
  }

  /** 0 while a service has no visible entries; else a number that differs after every change and never comes again. */
  revision(service: string): number {
    return this.#state.view.revision(service);
  }

  /** What somebody should read, each thing of each owner once; at most `REPORTS_MAX` wait. */
  takeReports(): CatalogReport[] {
    return this.#counters.takeReports();
  }

  get stats(): CatalogStats {
    const { owners, entries, tombstones, bytes } = this.#state.store;
    return {
      owners: owners.size,
      own: this.#publisher.count,
      entries,
      tombstones,
      visible: this.#state.view.size,
      bytes: owners.size * OWNER_BYTES + (entries + tombstones) * RECORD_BYTES + bytes,
      ...this.#counters.counts,
    };
  }

  /** Tells which services have changed, and gives what is to be broadcast. */
  #told(records: readonly CatalogRecord[]): Item[] {
    for (const service of this.#state.view.takeChanged()) this.#onChange(service);
    return records.map(({ node, key, bytes }) => ({ key: `${node}/${key}`, payload: bytes }));
  }
}
