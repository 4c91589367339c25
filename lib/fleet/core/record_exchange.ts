/**
 * Anti-entropy between two nodes. The caller sends the sums of its buckets, and gets the fingerprints of the buckets that
 * differ. Then it trades in batches: it sends records that the other node lacks, and names those that it lacks itself.
 */
import { ByteReader, ByteWriter, compareBytes, KIB, MalformedError } from "../../base/mod.ts";
import type { Signed } from "./record_types.ts";
import type { RecordStore } from "./record_store.ts";
import { BUCKETS } from "./record_table.ts";
import { SUBJECT_BYTES_MAX } from "./signed_record.ts";

/** The maximum number of records in one message. Their signatures can be verified within 5 ms. */
export const BATCH_RECORDS_MAX = 64;
/**
 * The maximum number of fingerprints in one answer, which is limited to 2 MiB. Remaining buckets wait for the next
 * exchange.
 */
const FINGERPRINTS_MAX = 250_000;
/**
 * The maximum size of an item in a batch. It exceeds the record limit, so that oversized records can be read and
 * counted.
 */
const ITEM_BYTES_MAX = 16 * KIB;

const Ask = { COMPARE: 1, TRADE: 2 } as const;

/** A callback that receives the records of one message. */
export type TakeRecords = (records: readonly Uint8Array[]) => void;

/** The state of the node that answers a record exchange. */
export interface Answerer {
  readonly records: RecordStore;
  readonly take: TakeRecords;
  /** Whether the node has just started, so that its records may be stale. */
  readonly isListening: boolean;
  /** Brings the answering node's status record for a service up to date. */
  refreshStatus(service: string): void;
}

/** Answers one request. Throws `MalformedError`. */
export function answerExchange(request: Uint8Array, answerer: Answerer): Uint8Array {
  const { records, take } = answerer;
  const reader = new ByteReader(request);
  const ask = reader.uint8("the kind of request");
  if (ask === Ask.COMPARE) return differences(reader, answerer);
  if (ask !== Ask.TRADE) throw new MalformedError("the kind of request is unknown");
  // Look up the requested records before storing the caller's, which may replace them. The caller needs the replaced
  // record to report a conflict.
  const wanted = readList(reader, BATCH_RECORDS_MAX, () => records.table.find(reader.uint48("a fingerprint")));
  readBatch(reader, records, take);
  return writeBatch(new ByteWriter(KIB), wanted.filter((record) => record !== undefined), records).finish();
}

/** A request that hands records to another node at once, without a comparison. */
export function offerOf(offered: readonly Signed[], records: RecordStore): Uint8Array {
  const writer = new ByteWriter(KIB).uint8(Ask.TRADE).uint32(0);
  return writeBatch(writer, offered.slice(0, BATCH_RECORDS_MAX), records).finish();
}

/** The caller's side of one exchange. */
export class RecordExchange {
  /** Whether the other node has just started, so that its records may be stale. */
  isPeerListening = false;
  #wanted: number[] | undefined;
  #offered: Signed[] = [];

  constructor(private readonly records: RecordStore, private readonly take: TakeRecords) {}

  /** The first request. The other node refreshes its status of `service` before it compares. */
  begin(service = ""): Uint8Array {
    const writer = new ByteWriter(KIB).uint8(Ask.COMPARE);
    for (const sum of this.records.table.sums) writer.uint48(sum);
    return writer.ascii(service).finish();
  }

  /**
   * Processes an answer. Returns the next request, or undefined when the exchange is complete. Throws `MalformedError`.
   */
  next(answer: Uint8Array): Uint8Array | undefined {
    const reader = new ByteReader(answer);
    if (this.#wanted === undefined) this.#wanted = this.#compare(reader);
    else readBatch(reader, this.records, this.take);
    const wanted = this.#wanted.splice(0, BATCH_RECORDS_MAX);
    const offered = this.#offered.splice(0, BATCH_RECORDS_MAX);
    if (wanted.length + offered.length === 0) return undefined;
    const writer = new ByteWriter(KIB).uint8(Ask.TRADE).uint32(wanted.length);
    for (const fingerprint of wanted) writer.uint48(fingerprint);
    return writeBatch(writer, offered, this.records).finish();
  }

  #compare(reader: ByteReader): number[] {
    const { table } = this.records;
    this.isPeerListening = reader.uint8("whether it listens") !== 0;
    const buckets = new Set(readList(reader, BUCKETS, () => reader.uint8("a bucket")));
    const theirs = new Set(readList(reader, FINGERPRINTS_MAX, () => reader.uint48("a fingerprint")));
    for (const bucket of buckets) {
      for (const [fingerprint, record] of table.bucket(bucket)) {
        if (!theirs.has(fingerprint)) this.#offered.push(record);
      }
    }
    return [...theirs].filter((fingerprint) => table.find(fingerprint) === undefined);
  }
}

/**
 * Encodes the fingerprints of the buckets that differ. Node statuses come last, since a starting node needs the
 * releases most.
 */
function differences(
  reader: ByteReader,
  { records: { table }, isListening, refreshStatus: lookAt }: Answerer,
): Uint8Array {
  const sums = Array.from({ length: BUCKETS }, () => reader.uint48("a sum"));
  lookAt(reader.ascii(SUBJECT_BYTES_MAX, "a service"));
  const buckets: number[] = [];
  const first: number[] = [];
  const last: number[] = [];
  for (let index = 0; index < BUCKETS; index++) {
    if (sums[index] === table.sums[index]) continue;
    const bucket = table.bucket(index);
    if (first.length + last.length + bucket.size > FINGERPRINTS_MAX) break;
    buckets.push(index);
    for (const [fingerprint, { body }] of bucket) (body.kind === "holding" ? last : first).push(fingerprint);
  }
  const writer = new ByteWriter(KIB).uint8(Number(isListening)).uint32(buckets.length).raw(Uint8Array.from(buckets));
  writer.uint32(first.length + last.length);
  for (const fingerprint of first.concat(last)) writer.uint48(fingerprint);
  return writer.finish();
}

/**
 * Writes the writers' certificates, then the records. Omits records that the other node would reject in every exchange.
 */
function writeBatch(writer: ByteWriter, asked: readonly Signed[], records: RecordStore): ByteWriter {
  const batch = asked.filter((record) => records.canTravel(record));
  const certificates = [...new Set(batch.map((record) => record.writer))]
    .flatMap((node) => records.writers.get(node) ?? []);
  writer.uint32(certificates.length);
  for (const { id, certificate } of certificates) writer.hex(id).block(certificate);
  writer.uint32(batch.length);
  for (const { bytes } of batch) writer.block(bytes);
  return writer;
}

function readBatch(reader: ByteReader, { writers }: RecordStore, take: TakeRecords): void {
  readList(reader, BATCH_RECORDS_MAX, () => {
    const node = reader.hex(16, "a writer");
    const certificate = reader.block(ITEM_BYTES_MAX, "a certificate");
    const known = writers.get(node)?.certificate;
    if (known === undefined || compareBytes(known, certificate) !== 0) writers.accept(Uint8Array.from(certificate));
  });
  take(readList(reader, BATCH_RECORDS_MAX, () => reader.block(ITEM_BYTES_MAX, "a record")));
}

function readList<T>(reader: ByteReader, countMax: number, read: () => T): T[] {
  const length = reader.uint32("the length of a list");
  if (length > countMax) throw new MalformedError(`a list has ${length} items, expected at most ${countMax}`);
  return Array.from({ length }, read);
}
