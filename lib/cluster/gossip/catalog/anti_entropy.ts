import type { NodeId } from "./instance_entry.ts";
import type { OwnerRecords } from "./owner_records.ts";
import type { CatalogRecord } from "./signed_record.ts";
import type { RecordStore } from "./record_store.ts";
import { type Digest, DIGEST_OWNERS_MAX, NO_NODE, type Outlined, type SyncMessage } from "./sync_message.ts";
import { SyncWriter } from "./sync_writer.ts";

/** Writes a part of an answer; false when it did not fit. */
type Part = () => boolean;

/**
 * Reconciles the catalogs of two nodes in at most four messages. The messages and their replies:
 *
 *     digest   a hash of each owner's records        -> records of owners that are missing, outlines of owners that differ
 *     outline  the versions of one owner's records   -> records that the receiver has newer, wants for the sender's newer ones
 *     want     records that are missing or outdated  -> those records
 */
export class AntiEntropy {
  /** The node id at which the next digest starts, when one digest cannot cover all nodes. */
  #from = NO_NODE;
  /**
   * The number of truncated answers so far. Each shifts where the next answer starts, so records that the peer rejects
   * cannot starve the rest.
   */
  #cuts = 0;

  constructor(private readonly store: RecordStore) {}

  /**
   * Returns a hash of each node's catalog records, for all nodes or for the next `DIGEST_OWNERS_MAX` if there are more.
   */
  digest(): Uint8Array {
    const owners = [...this.store.owners.values()].filter(({ id, records }) => records.size > 0 && id >= this.#from);
    owners.sort((one, other) => one.id < other.id ? -1 : 1);
    const from = this.#from;
    const next = owners[DIGEST_OWNERS_MAX]?.id ?? NO_NODE;
    const writer = new SyncWriter();
    writer.digest(from, next, owners.slice(0, DIGEST_OWNERS_MAX));
    this.#from = next;
    return writer.finish();
  }

  /** Returns the reply to an anti-entropy message; empty if the catalogs agree. */
  answer({ digest, outlines, wants }: SyncMessage): Uint8Array {
    const writer = new SyncWriter();
    const parts = [
      ...(digest === undefined ? [] : this.#answerDigest(digest, writer)),
      ...[...outlines].map(([id, outline]) => () => this.#answerOutline(id, outline, writer)),
      ...[...wants].map(([id, want]) => () => this.#answerWant(id, want, writer)),
    ];
    const start = parts.length === 0 ? 0 : this.#cuts % parts.length;
    for (let index = 0; index < parts.length; index++) {
      if (!parts[(start + index) % parts.length]!()) break;
    }
    if (writer.isCut) this.#cuts++;
    return writer.finish();
  }

  #answerDigest({ from, until, owners: theirs }: Digest, writer: SyncWriter): Part[] {
    const parts: Part[] = [];
    for (const [id, their] of theirs) {
      const mine = this.store.owners.get(id);
      if (mine === undefined || mine.records.size === 0) {
        if (their.isAlive) parts.push(() => writer.outline(id, [], 0));
      } else if (their.isAlive || mine.isAlive) {
        const isSame = mine.hashHigh === their.hashHigh && mine.hashLow === their.hashLow;
        if (!isSame) parts.push(() => writer.outline(id, mine.records.values(), mine.records.size));
      }
    }
    for (const mine of this.store.owners.values()) {
      const isAsked = mine.id >= from && (until === NO_NODE || mine.id < until) && !theirs.has(mine.id);
      if (isAsked && mine.isAlive && mine.records.size > 0) parts.push(() => sendAll(mine, writer));
    }
    return parts;
  }

  #answerOutline(id: NodeId, theirs: ReadonlyMap<number, Outlined>, writer: SyncWriter): boolean {
    const mine = recordsByHash(this.store.owners.get(id));
    const wanted: number[] = [];
    for (const [keyHash, { version, hashHigh, hashLow }] of theirs) {
      const record = mine.get(keyHash);
      const isSame = record?.version === version && record.hashHigh === hashHigh && record.hashLow === hashLow;
      if (!isSame && version >= (record?.version ?? 0)) wanted.push(keyHash);
      const isTheirsAbove = record !== undefined && version > record.version;
      if (isSame || isTheirsAbove) mine.delete(keyHash);
    }
    if (wanted.length > 0 && !writer.want(id, wanted)) return false;
    for (const record of mine.values()) if (!writer.record(record)) return false;
    return true;
  }

  #answerWant(id: NodeId, want: ReadonlySet<number>, writer: SyncWriter): boolean {
    const mine = recordsByHash(this.store.owners.get(id));
    for (const keyHash of want) {
      const record = mine.get(keyHash);
      if (record !== undefined && !writer.record(record)) return false;
    }
    return true;
  }
}

function sendAll({ records }: OwnerRecords, writer: SyncWriter): boolean {
  for (const record of records.values()) if (!writer.record(record)) return false;
  return true;
}

function recordsByHash(owner: OwnerRecords | undefined): Map<number, CatalogRecord> {
  return new Map([...owner?.records.values() ?? []].map((record) => [record.keyHash, record]));
}
