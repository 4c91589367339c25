import type { CatalogState } from "./catalog_state.ts";
import { TOMBSTONE_MS, VERSION_AHEAD_MS_MAX } from "./catalog_options.ts";
import type { Publisher } from "./publisher.ts";
import { type CatalogRecord, decodeRecord, isAbove, isSigned, type Verifier } from "./signed_record.ts";
import type { CatalogCounters, Refusal } from "./catalog_counters.ts";

/** The result of accepting a record. */
export interface Taken {
  /** The record to broadcast: the new record, or a correction of this node's own record. */
  readonly record: CatalogRecord;
  readonly isCorrection: boolean;
}

/** Validates and stores untrusted records from other nodes. */
export class RecordReceiver {
  constructor(
    private readonly verify: Verifier,
    private readonly state: CatalogState,
    private readonly publisher: Publisher,
    private readonly counters: CatalogCounters,
  ) {}

  /**
   * Stores a record if it is valid and new. Runs the cheap checks first, since the signature costs more than all the
   * rest.
   */
  take(bytes: Uint8Array, nowMs: number): Taken | undefined {
    const { store } = this.state;
    const record = decodeRecord(bytes);
    if (record === undefined) return this.refuse("malformed");
    if (record.version > nowMs + VERSION_AHEAD_MS_MAX) return this.refuse("future");
    const held = store.owners.get(record.node)?.records.get(record.key);
    if (this.#isStale(record, held, nowMs)) return undefined;
    if (!isSigned(record, this.verify)) return this.refuse("forged");
    if (record.node === store.own.id) return this.#correct(record, held, nowMs);
    if (held?.version === record.version) this.#noteEquivocation(record);
    if (held !== undefined && !isAbove(record, held)) return undefined;
    const owner = this.state.admit(record.node, nowMs);
    if (owner === undefined || !this.state.file(owner, record)) return undefined;
    if (this.#isExpired(record, nowMs)) store.remove(owner, record);
    return { record, isCorrection: false };
  }

  /** Counts a rejected record or message. */
  refuse(reason: Refusal): undefined {
    this.counters.refused[reason]++;
    return undefined;
  }

  /**
   * Reports whether a record can be ignored: it is older than or equal to the stored record, or is an expired
   * tombstone.
   */
  #isStale(record: CatalogRecord, held: CatalogRecord | undefined, nowMs: number): boolean {
    if (held === undefined) return this.#isExpired(record, nowMs);
    if (held.version !== record.version) return held.version > record.version;
    return !isAbove(record, held) && !isAbove(held, record);
  }

  #isExpired({ entry, version }: CatalogRecord, nowMs: number): boolean {
    return entry === undefined && version < nowMs - TOMBSTONE_MS;
  }

  /**
   * Handles a record of this node that differs from the local state, by publishing the true state with a higher
   * version.
   */
  #correct(record: CatalogRecord, held: CatalogRecord | undefined, nowMs: number): Taken | undefined {
    this.publisher.sawVersion(record.version);
    if (record.entry === undefined && held?.entry === undefined) {
      if (held === undefined || isAbove(record, held)) this.state.file(this.state.store.own, record);
      return undefined;
    }
    if (!this.publisher.mayCorrect(nowMs)) return this.refuse("corrected_enough");
    return { record: this.state.publish(record, held?.entry, nowMs), isCorrection: true };
  }

  #noteEquivocation({ node, service, instance, version }: CatalogRecord): void {
    const message =
      `node ${node} has signed two different statements of ${service} ${instance} with version ${version}: ` +
      "it is faulty, or somebody else has its key";
    this.counters.report(node, "equivocation", message);
  }
}
