import type { RecordBody, RecordKind, Signed } from "./record_types.ts";
import { fingerprintOf, keyOf, serviceOf } from "./signed_record.ts";

/** The number of buckets into which records are hashed for comparison between nodes. */
export const BUCKETS = 256;
const SUM_END = 2 ** 48;

/** The record body type of the given `Kind`. */
export type BodyOf<Kind extends RecordKind> = RecordBody & { readonly kind: Kind };

/**
 * Holds the newest record for each key, and per-bucket checksums with which two nodes find their differences. `Note`
 * records are not in the checksums.
 */
export class RecordTable {
  /** The checksum of each bucket: the sum of its records' fingerprints. */
  readonly sums = new Float64Array(BUCKETS);
  /** The names of the services that have a `CodeRecord`. */
  readonly subjects = new Set<string>();
  /** A number that grows with each change of `sums`. */
  changes = 0;
  readonly #records = new Map<string, Signed>();
  /** The records by kind and service, then by key. */
  readonly #groups = new Map<string, Map<string, Signed>>();
  /** The extensions by each of their `extensionNames`, then by key. A step of one service must not read those of all. */
  readonly #extensions = new Map<string, Map<string, Signed>>();
  readonly #buckets = new Map<number, Map<number, Signed>>();
  readonly #counts = new Map<string, number>();

  get<Kind extends RecordKind>(kind: Kind, subject: string, writer = ""): Signed<BodyOf<Kind>> | undefined {
    const record = this.withKey(kind, subject, writer);
    return record?.body.kind === kind ? record as Signed<BodyOf<Kind>> : undefined;
  }

  /**
   * Returns the record that a new record with this kind, subject and writer would replace. It may be of another kind:
   * see `keySpaceOf`.
   */
  withKey(kind: RecordKind, subject: string, writer: string): Signed | undefined {
    return this.#records.get(keyOf(kind, subject, writer));
  }

  /** Returns all nodes' records of one kind for a service. */
  group<Kind extends "node" | "holding" | "note" | "secret" | "site" | "app" | "extension">(
    kind: Kind,
    subject: string,
  ): Signed<BodyOf<Kind>>[] {
    return [...this.#groups.get(`${kind} ${subject}`)?.values() ?? []] as Signed<BodyOf<Kind>>[];
  }

  /** Returns all nodes' extensions of one type, or only those about `key`. */
  extensionsOf(type: string, key?: string): Signed<BodyOf<"extension">>[] {
    const name = key === undefined ? type : `${type} ${key}`;
    return [...this.#extensions.get(name)?.values() ?? []] as Signed<BodyOf<"extension">>[];
  }

  all(): Iterable<Signed> {
    return this.#records.values();
  }

  /** How many of the records a node has signed. */
  countOf(writer: string): number {
    return this.#counts.get(writer) ?? 0;
  }

  /** The records of a bucket, by fingerprint. */
  bucket(index: number): ReadonlyMap<number, Signed> {
    return this.#buckets.get(index) ?? new Map();
  }

  find(fingerprint: number): Signed | undefined {
    return this.#buckets.get(fingerprint % BUCKETS)?.get(fingerprint);
  }

  /** Stores a record in the place of the one with its key. */
  put(record: Signed): void {
    const { body: { kind }, subject, writer } = record;
    const key = keyOf(kind, subject, writer);
    const before = this.#records.get(key);
    if (before !== undefined) this.delete(before);
    this.#records.set(key, record);
    this.#counts.set(writer, this.countOf(writer) + 1);
    this.#groups.getOrInsertComputed(`${kind} ${serviceOf(record)}`, () => new Map()).set(key, record);
    if (kind === "code") this.subjects.add(subject);
    for (const name of extensionNames(record)) {
      this.#extensions.getOrInsertComputed(name, () => new Map()).set(key, record);
    }
    if (kind === "note") return;
    const fingerprint = fingerprintOf(record);
    this.#buckets.getOrInsertComputed(fingerprint % BUCKETS, () => new Map()).set(fingerprint, record);
    this.#add(fingerprint % BUCKETS, fingerprint);
  }

  /** Removes a record, which must be in the table. */
  delete(record: Signed): void {
    const { body: { kind }, subject, writer } = record;
    this.#records.delete(keyOf(kind, subject, writer));
    this.#counts.set(writer, this.countOf(writer) - 1);
    if (kind === "code") this.subjects.delete(subject);
    for (const name of extensionNames(record)) {
      const named = this.#extensions.get(name)!;
      if (named.delete(keyOf(kind, subject, writer)) && named.size === 0) this.#extensions.delete(name);
    }
    const name = `${kind} ${serviceOf(record)}`;
    const group = this.#groups.get(name)!;
    if (group.delete(keyOf(kind, subject, writer)) && group.size === 0) this.#groups.delete(name);
    if (kind === "note") return;
    const fingerprint = fingerprintOf(record);
    this.#buckets.get(fingerprint % BUCKETS)!.delete(fingerprint);
    this.#add(fingerprint % BUCKETS, SUM_END - fingerprint);
  }

  #add(bucket: number, value: number): void {
    this.changes++;
    this.sums[bucket] = (this.sums[bucket]! + value) % SUM_END;
  }
}

/** An extension is found by its type, and by its type and key. A type has no space. */
function extensionNames({ body }: Signed): string[] {
  return body.kind === "extension" ? [body.type, `${body.type} ${body.key}`] : [];
}
