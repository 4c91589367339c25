/**
 * Extensions are how the records grow: a new fact gets a named type, and no new kind of record. Nodes verify, store and
 * forward an extension without knowing its type. So do the versions of Cell that predate extensions.
 *
 * Each node has `EXTENSION_SLOTS` subjects, which only it may sign, and it puts each statement into one of them. So the
 * count is bounded by the subjects that exist, and only the writer ever finds them full. A quota at the receiver was
 * rejected: what a node keeps would depend on the order of arrival, or on a rule of eviction that released nodes lack,
 * and nodes would offer each other the difference in every exchange. For the same reason an extension is replaced and
 * expires exactly as those versions treat it (conflict_codec.ts).
 */
import { assert, ByteReader, CellError, type CellVersion, tolerating } from "../../base/mod.ts";
import { isWithinBounds } from "./extension_bounds.ts";
import type { Sha256 } from "./placement.ts";
import { type RecordStore, REFRESH_MS } from "./record_store.ts";
import type { ExtensionRecord, Signed } from "./record_types.ts";
import { compareRecords, EXTENSION_SLOTS, isSameBody, slotSubject } from "./signed_record.ts";

/** A type of extension, as the feature that understands it declares it. */
export interface ExtensionType {
  /** Up to 32 lower-case letters, digits and hyphens. It begins with a letter. */
  readonly name: string;
  /** The first version of Cell that understands the type. Older nodes only store and forward it. @default all that share a cluster */
  readonly since?: CellVersion;
  /** The version of the payload that this binary writes, and the highest that it reads. */
  readonly version: number;
  /** Whose statements count: those of all members for a report, those of the reader's managers for an instruction. */
  readonly signers: "members" | "managers";
}

/** The dependencies of `Extensions`. */
export interface ExtensionsOptions {
  /** The id of this node. */
  readonly self: string;
  readonly sha256: Sha256;
  wallMs(): number;
  /** Whether this node obeys the node with this id. It obeys itself. */
  isManager(node: string): boolean;
}

type Extension = Signed<ExtensionRecord>;

const WITHDRAWN = new Uint8Array();

/** Reads the statements of all nodes, and writes those of this node. */
export class Extensions {
  constructor(private readonly records: RecordStore, private readonly options: ExtensionsOptions) {}

  /** Returns the statements that count here, the oldest first: at most one for each node and key, or for `key`. */
  read({ name, version, signers }: ExtensionType, key?: string): Extension[] {
    const { table, writers } = this.records;
    return latestOf(table.extensionsOf(name, key)).filter(({ body, writer }) =>
      !isWithdrawn(body) && body.version <= version && writers.get(writer)?.isVouched === true &&
      (signers === "members" || this.options.isManager(writer))
    );
  }

  /**
   * Publishes this node's statement about `key`, unless it is unchanged. An empty payload withdraws the statement and
   * frees its slot. Throws RESOURCE_EXHAUSTED if a new key finds no slot.
   */
  write({ name: type, version }: ExtensionType, key: string, payload: Uint8Array): void {
    const [before] = latestOf(
      this.records.table.extensionsOf(type, key).filter(({ writer }) => writer === this.options.self),
    );
    const body: ExtensionRecord = { kind: "extension", type, version, key, atMs: before?.body.atMs ?? 0, payload };
    assert(isWithinBounds(body), `an extension of the type ${type} is within its bounds`);
    if (before === undefined ? isWithdrawn(body) : isSameBody(before.body, body)) return;
    const atMsMin = before === undefined || this.records.isMisdated(before) ? 0 : before.body.atMs + 1;
    const atMs = Math.max(Math.floor(this.options.wallMs()), atMsMin);
    this.records.write(before?.subject ?? this.#freeSlot(body), { ...body, atMs });
  }

  /** Makes these payloads, by key, this node's only statements of a type. Leaves out those that find no slot. */
  writeOnly(type: ExtensionType, payloads: ReadonlyMap<string, Uint8Array>): void {
    for (const { body: { key }, writer } of this.read(type)) {
      if (writer === this.options.self && !payloads.has(key)) this.write(type, key, WITHDRAWN);
    }
    for (const [key, payload] of payloads) tolerating(["RESOURCE_EXHAUSTED"], () => this.write(type, key, payload));
  }

  /**
   * Writes this node's statements again before they expire, or if a wrong clock has dated them. That includes unknown
   * types, so they outlast the rollback of an upgrade. Frees the slot of a statement that a later one has replaced.
   */
  refresh(): void {
    const own = this.#own();
    const nowMs = Math.floor(this.options.wallMs());
    const latest = new Set(latestOf(own));
    for (const record of own) {
      const { subject, clock, body } = record;
      if (this.records.isMisdated(record)) this.records.write(subject, { ...body, atMs: Math.min(body.atMs, nowMs) });
      else if (isWithdrawn(body)) continue;
      else if (!latest.has(record)) this.records.write(subject, { ...body, atMs: 0, payload: WITHDRAWN });
      else if (clock < nowMs - REFRESH_MS) this.records.write(subject, body);
    }
  }

  #own(): Extension[] {
    return this.records.table.group("extension", "").filter(({ writer }) => writer === this.options.self);
  }

  /** The search starts at a hash, so a node that has lost its records rarely overwrites another of its statements. */
  #freeSlot({ type, key }: ExtensionRecord): string {
    const first = new ByteReader(this.options.sha256(`${type} ${key}`)).uint16("a hash");
    for (let step = 0; step < EXTENSION_SLOTS; step++) {
      const subject = slotSubject(this.options.self, (first + step) % EXTENSION_SLOTS);
      const held = this.records.table.get("extension", subject);
      if (held === undefined || isWithdrawn(held.body)) return subject;
    }
    const why = `this node has ${EXTENSION_SLOTS} extension records, which is the limit`;
    throw new CellError("RESOURCE_EXHAUSTED", `recording ${type} of ${key}: ${why}`);
  }
}

function isWithdrawn({ payload }: ExtensionRecord): boolean {
  return payload.length === 0;
}

/** The last record for each writer, type and key, the oldest first. A writer that lost its records may have two. */
function latestOf(extensions: readonly Extension[]): Extension[] {
  const sorted = extensions.toSorted((one, other) => one.body.atMs - other.body.atMs || compareRecords(one, other));
  const idOf = ({ writer, body }: Extension): string => `${writer} ${body.type} ${body.key}`;
  const latest = new Map(sorted.map((record) => [idOf(record), record]));
  return sorted.filter((record) => latest.get(idOf(record)) === record);
}
