import type { RecordRefusals } from "../../service/agent_api/mod.ts";
import { assert, DAY, ifWellFormed, MINUTE } from "../../base/mod.ts";
import { conflictOf } from "./write_conflicts.ts";
import type { Sha256 } from "./placement.ts";
import type { RecordBody, Signed } from "./record_types.ts";
import { RecordTable } from "./record_table.ts";
import {
  compareRecords,
  type Draft,
  hasAuthor,
  hasForeignSubject,
  isPersonal,
  isSigned,
  readRecord,
  RECORD_BYTES_MAX,
  signRecord,
} from "./signed_record.ts";
import { type FleetKeys, WriterCertificates } from "./writer_certificates.ts";

/**
 * How long a deletion record is kept. It outlives node certificates, so a node that missed the deletion cannot rejoin
 * afterwards.
 */
export const DELETION_KEPT_MS = 91 * DAY;
/** A node writes its own records again after this time, so that only those of nodes that are gone expire. */
export const REFRESH_MS = 30 * DAY;
/**
 * How long a node's status record of a service is retained after the service has left that node. This can be short,
 * because the node corrects any old status that reappears.
 */
const GIVEN_UP_KEPT_MS = 1 * DAY;
/**
 * How often a node republishes its status of a service that it does not run for the cluster, such as one that only has
 * files there. Earlier versions of Cell drop such statuses after a day.
 */
export const UNHELD_REFRESH_MS = GIVEN_UP_KEPT_MS / 2;
/**
 * The maximum clock skew between members. Records dated further ahead are rejected, since they would override every
 * honest change.
 */
export const FUTURE_MS_MAX = 10 * MINUTE;
/** A record dated this far ahead is rejected by every member, so it must have been written while a clock was wrong. */
const MISDATED_MS = 2 * FUTURE_MS_MAX;
/** The maximum number of records from one writer: several per service at the limit of services. */
export const WRITER_RECORDS_MAX = 10_000;

/** One entry of the file in which a node keeps its records. */
export interface StoredEntry {
  readonly kind: "record" | "certificate";
  readonly bytes: Uint8Array;
}

/** The dependencies of a `RecordStore`. */
export interface RecordStoreOptions {
  readonly keys: FleetKeys;
  readonly sha256: Sha256;
  wallMs(): number;
  store(entry: StoredEntry): void;
  /** Called when a record is added or removed. `replaced` is the previous record with the same key. */
  onChange(record: Signed, replaced?: Signed): void;
  /** Called when this node writes a record. */
  onWritten(record: Signed): void;
}

/** The result of `take`: the record if it is new, "known" if it is not, else why it is refused. */
export type TakeResult = Signed | "known" | keyof RecordRefusals;

/** This node's copy of the cluster's records. Verifies incoming records, signs local ones, and drops expired ones. */
export class RecordStore {
  readonly table = new RecordTable();
  readonly writers: WriterCertificates;
  readonly refused: RecordRefusals = noRefusals();

  /** Loads `stored` without verifying signatures, which were verified when the records first arrived. */
  constructor(private readonly options: RecordStoreOptions, stored: readonly StoredEntry[]) {
    this.writers = new WriterCertificates(options.keys, (bytes) => options.store({ kind: "certificate", bytes }));
    for (const { kind, bytes } of stored) {
      if (kind === "certificate") this.writers.restore(bytes);
      const record = kind === "record" ? ifWellFormed(() => readRecord(bytes)) : undefined;
      // An earlier version of Cell may have stored the record without checking its subject.
      if (record === undefined || hasForeignSubject(record, options.sha256)) continue;
      // A later entry with a much earlier clock has replaced a record that was wrongly dated in the future, so accept
      // it.
      const isRedated = (this.#held(record)?.clock ?? 0) - record.clock > MISDATED_MS - FUTURE_MS_MAX;
      if (isRedated || this.#isNewer(record)) this.table.put(record);
    }
  }

  /** The id of this node. */
  get self(): string {
    return this.options.keys.self;
  }

  /** Yields all entries needed to rewrite the record file. */
  *entries(): Iterable<StoredEntry> {
    for (const { certificate } of this.writers.all()) yield { kind: "certificate", bytes: certificate };
    for (const { body, bytes } of this.table.all()) if (body.kind !== "note") yield { kind: "record", bytes };
  }

  nameOf(node: string): string {
    return this.writers.get(node)?.name ?? node.slice(0, 8);
  }

  /**
   * Reports whether a record is dated so far ahead that no member accepts it. Any correctly dated record replaces it.
   */
  isMisdated({ clock }: Signed): boolean {
    return clock > this.options.wallMs() + MISDATED_MS;
  }

  /** Reports whether other nodes would accept the record. */
  canTravel(record: Signed): boolean {
    return this.isCertified(record) && !this.isMisdated(record);
  }

  /**
   * Reports whether the writer's certificate is trusted, and had not expired at the record's date. A node that starts
   * after its certificate's end writes such records, and still holds them when it has joined again with a new key.
   */
  isCertified({ writer: id, clock }: Pick<Signed, "writer" | "clock">): boolean {
    const writer = this.writers.get(id);
    return writer?.isVouched === true && clock <= writer.notAfterMs + FUTURE_MS_MAX;
  }

  /** Checks a record from another node, and keeps it if it is new. The caller counts a refusal. */
  take(bytes: Uint8Array): TakeResult {
    if (bytes.length > RECORD_BYTES_MAX) return "oversized";
    const record = ifWellFormed(() => readRecord(Uint8Array.from(bytes)));
    if (record === undefined) return "malformed";
    if (!this.#isNewer(record) || this.#hasExpired(record)) return "known";
    if (record.clock > this.options.wallMs() + FUTURE_MS_MAX) return "future";
    if (!this.isCertified(record)) return "stranger";
    const { verify } = this.writers.get(record.writer)!;
    if (!isSigned(record, verify) || hasForeignSubject(record, this.options.sha256)) return "forged";
    const before = this.#held(record);
    if (before === undefined && this.table.countOf(record.writer) >= WRITER_RECORDS_MAX) return "surplus";
    this.#put(record);
    const conflict = before &&
      conflictOf(before, record, this.nameOf(before.writer), this.table.group("secret", record.subject));
    if (conflict !== undefined && this.table.get(conflict.kind, record.subject)?.body.winner !== conflict.winner) {
      this.write(record.subject, conflict);
    }
    return record;
  }

  /**
   * Signs a record to replace the current record with the same key. It has no effect until `publish`. With `yields`, it
   * gets the lowest clock that replaces the current record, so it loses to any concurrent change.
   */
  draft<Body extends RecordBody>(subject: string, body: Body, clockMin = 0, yields = false): Signed<Body> {
    const { keys, wallMs } = this.options;
    const before = this.table.withKey(body.kind, subject, keys.self);
    const next = before === undefined || this.isMisdated(before) ? 0 : before.clock + 1;
    const clock = yields && next > 0 ? next : Math.max(Math.floor(wallMs()), next, Math.ceil(clockMin));
    const author = hasAuthor(body.kind) ? { id: keys.self, name: this.nameOf(keys.self) } : undefined;
    return this.#sign({ subject, clock, author, body, endorsements: 0, writer: keys.self });
  }

  /** Stores and announces a drafted record, unless a newer record has arrived since it was drafted. */
  publish(record: Signed): void {
    if (!this.#isNewer(record)) return;
    // This lookup is made for its side effect: it stores this node's certificate in the record file, ahead of the first
    // record that the node has signed.
    this.writers.get(record.writer);
    this.#put(record);
    this.options.onWritten(record);
  }

  write(subject: string, body: RecordBody, clockMin = 0): void {
    this.publish(this.draft(subject, body, clockMin));
  }

  /**
   * Signs a record again as this node and publishes it, either unchanged or with a `body` that has advanced to a later
   * phase. The record keeps its author and clock, so it cannot override a newer change.
   */
  endorse(record: Signed, body: RecordBody = record.body): void {
    const endorsements = Math.min(record.endorsements + 1, 255);
    this.publish(this.#sign({ ...record, body, endorsements, writer: this.options.keys.self }));
  }

  /** Drops expired records, the records that removed or expired nodes wrote about themselves, and unused certificates. */
  sweep(): void {
    for (const record of [...this.table.all()]) {
      const isDisowned = isPersonal(record.body.kind) && record.writer !== this.self && !this.isCertified(record);
      if (isDisowned || this.#hasExpired(record) || this.#isOrphan(record)) this.drop(record);
    }
    for (const { id } of [...this.writers.all()]) if (this.table.countOf(id) === 0) this.writers.forget(id);
  }

  drop(record: Signed): void {
    this.table.delete(record);
    this.options.onChange(record);
  }

  #sign<Body extends RecordBody>(draft: Draft<Body>): Signed<Body> {
    const bytes = signRecord(draft, (content) => this.options.keys.sign(content));
    assert(bytes.length <= RECORD_BYTES_MAX, `a ${draft.body.kind} record fits into a broadcast`);
    // Decode the record again, so that this node uses the same rounded numbers and truncated texts as the others.
    return readRecord(bytes) as Signed<Body>;
  }

  #put(record: Signed): void {
    const replaced = this.#held(record);
    this.table.put(record);
    if (record.body.kind !== "note") this.options.store({ kind: "record", bytes: record.bytes });
    this.options.onChange(record, replaced);
  }

  #held({ body, subject, writer }: Signed): Signed | undefined {
    return this.table.withKey(body.kind, subject, writer);
  }

  #isNewer(record: Signed): boolean {
    const held = this.#held(record);
    if (held === undefined || compareRecords(record, held) > 0) return true;
    return this.isMisdated(held) && record.clock <= this.options.wallMs() + FUTURE_MS_MAX;
  }

  #hasExpired({ body, clock }: Signed): boolean {
    const isLasting = body.kind === "size" || (body.kind === "code" && body.phase !== "removed") ||
      (body.kind === "app" && body.app !== "");
    const isEmpty = body.kind === "holding" && !body.isHeld && !body.hasData && !body.isByHand && !body.copy;
    const keptMs = isEmpty ? GIVEN_UP_KEPT_MS : DELETION_KEPT_MS;
    return !isLasting && this.options.wallMs() - clock > keptMs;
  }

  /**
   * Reports whether this is a `SizeRecord` or an application record that is older than `DELETION_KEPT_MS`, and whose
   * service no longer has a `CodeRecord` (the record of its releases).
   */
  #isOrphan({ body, subject, clock }: Signed): boolean {
    const isOld = this.options.wallMs() - clock > DELETION_KEPT_MS;
    const service = body.kind === "app" ? body.service : subject;
    return (body.kind === "size" || body.kind === "app") && isOld && this.table.get("code", service) === undefined;
  }
}

/** The counts of a node that has refused no record. */
export function noRefusals(): RecordRefusals {
  return { malformed: 0, oversized: 0, forged: 0, future: 0, stranger: 0, surplus: 0 };
}
