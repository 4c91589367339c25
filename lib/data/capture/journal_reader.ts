import { existsSync, fstatSync } from "node:fs";
import { KIB } from "../../base/mod.ts";
import { readAt } from "./confined_folder.ts";
import type { Steps } from "./steps.ts";
import { isPageSize } from "./wal_reader.ts";

/** https://sqlite.org/fileformat.html#the_rollback_journal */
const MAGIC = 0xd9d505f920a163d7n;
const HEADER = { records: 8, nonce: 12, pageCount: 16, sectorBytes: 20, pageBytes: 24, length: 28 };
const CHECKSUM_STRIDE = 200;
/** The size of a journal's trailer: the length of the super-journal's name, its checksum, and the magic number. */
const TRAILER_BYTES = 16;
const scratch = Buffer.allocUnsafeSlow(64 * KIB + 8);

/** Receives the committed version of a page. The bytes are valid only during the call. */
type RecordListener = (index: number, page: Buffer) => void;

/** Follows the rollback journal of one transaction. SQLite puts a page's old version there before it overwrites the page. */
export class JournalReader {
  /** The position in the journal of each page's committed version. */
  readonly offsets = new Map<number, number>();
  readonly pageBytes: number;
  /** The database's size before the transaction. */
  readonly size: number;
  /** Whether the last successful `follow` stopped at a segment that SQLite had not synced, and whose records it left out. */
  hasUnsyncedSegment = false;
  readonly #sectorBytes: number;
  #segmentAt = 0;
  #records = 0;

  private constructor(readonly fd: () => number | undefined, private readonly header: Buffer) {
    this.pageBytes = header.readUInt32BE(HEADER.pageBytes);
    this.size = header.readUInt32BE(HEADER.pageCount) * this.pageBytes;
    this.#sectorBytes = header.readUInt32BE(HEADER.sectorBytes);
  }

  /** Opens a rollback journal. Returns undefined if SQLite would roll nothing back. */
  static open(fd: () => number | undefined): JournalReader | undefined {
    const header = headerAt(fd(), 0);
    if (header === undefined || lacksSuperJournal(fd()!)) return undefined;
    const journal = new JournalReader(fd, header);
    return isPageSize(journal.pageBytes) && journal.#sectorBytes >= HEADER.length ? journal : undefined;
  }

  /**
   * Reads the page records that SQLite has added to the journal since the last call. Returns false if the transaction
   * has ended.
   */
  *follow(listener?: RecordListener): Steps<boolean> {
    yield* this.#readRecords(listener);
    const next = readAt(this.fd(), this.#segmentAt, HEADER.length);
    if (!JournalReader.open(this.fd)?.header.equals(this.header)) return false;
    // SQLite adds the magic number to a segment's header when it syncs the segment.
    this.hasUnsyncedSegment = next.subarray(HEADER.pageCount).equals(this.header.subarray(HEADER.pageCount)) &&
      next.readBigUInt64BE(0) === 0n;
    return true;
  }

  *#readRecords(listener: RecordListener | undefined): Steps {
    const recordBytes = 4 + this.pageBytes + 4;
    for (let header; (header = headerAt(this.fd(), this.#segmentAt)) !== undefined; yield) {
      let offset = this.#segmentAt + this.#sectorBytes + this.#records * recordBytes;
      for (; this.#records < header.readUInt32BE(HEADER.records); this.#records++, offset += recordBytes) {
        const record = readAt(this.fd(), offset, recordBytes, scratch);
        if (record.length < recordBytes) return;
        const index = record.readUInt32BE(0) - 1;
        const page = record.subarray(4, -4);
        let sum = header.readUInt32BE(HEADER.nonce);
        for (let at = page.length - CHECKSUM_STRIDE; at > 0; at -= CHECKSUM_STRIDE) sum += page[at]!;
        if (index < 0 || sum >>> 0 !== record.readUInt32BE(recordBytes - 4)) return;
        this.offsets.set(index, offset + 4);
        listener?.(index, page);
        yield;
      }
      this.#segmentAt = Math.ceil(offset / this.#sectorBytes) * this.#sectorBytes;
      this.#records = 0;
    }
  }
}

function headerAt(fd: number | undefined, offset: number): Buffer | undefined {
  const header = readAt(fd, offset, HEADER.length);
  return header.length === HEADER.length && header.readBigUInt64BE(0) === MAGIC ? header : undefined;
}

/**
 * Whether the journal names a super-journal that no longer exists. A transaction over several databases commits by
 * deleting that file.
 */
function lacksSuperJournal(fd: number): boolean {
  const trailerAt = Math.max(0, fstatSync(fd).size - TRAILER_BYTES);
  const trailer = readAt(fd, trailerAt, TRAILER_BYTES);
  if (trailer.length < TRAILER_BYTES || trailer.readBigUInt64BE(8) !== MAGIC) return false;
  const length = trailer.readUInt32BE(0);
  if (length > Math.min(trailerAt, 4 * KIB)) return false;
  const name = readAt(fd, trailerAt - length, length).toString();
  return /-mj[0-9A-F]{9}$/.test(name) && !existsSync(name);
}
