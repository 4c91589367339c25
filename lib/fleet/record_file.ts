import { existsSync, readFileSync } from "node:fs";
import { open, rename, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { ByteReader, ByteWriter, CellError, ifWellFormed, isDiskFull, KIB, MS, toCellError } from "../base/mod.ts";
import { flushDriveCache, replaceFile, syncPath } from "../host/sys/mod.ts";
import { isPinned, readRecord, serviceOf, type StoredEntry } from "./core/mod.ts";

const MAGIC = "cell fleet records";
const FORMAT = 1;
const KINDS = ["record", "certificate"] as const;
/** The size of an entry's header: checksum, kind and length. */
const ENTRY_HEAD_BYTES = 7;
/** The delay before records received from other nodes are written to disk, so that one write covers several. */
const WRITE_AFTER_MS = 200 * MS;
/** The record file is compacted when it has doubled in size, and has grown by at least this much. */
const GROWTH_BYTES_MIN = 64 * KIB;

/** The content of a record file. */
export interface StoredRecords {
  readonly cluster: string;
  readonly entries: readonly StoredEntry[];
}

/**
 * Reads the file; undefined if there is none. Damaged entries are passed over: other nodes have them too. Throws
 * FAILED_PRECONDITION for the file of a newer cell.
 */
export function readRecordFile(path: string): StoredRecords | undefined {
  if (!existsSync(path)) return undefined;
  const bytes = readFileSync(path);
  const reader = new ByteReader(bytes);
  const head = ifWellFormed(() => ({
    magic: reader.ascii(MAGIC.length, "the magic"),
    format: reader.uint8("the format"),
    cluster: reader.hex(16, "the cluster"),
  }));
  if (head?.magic !== MAGIC) return undefined;
  if (head.format !== FORMAT) {
    const found = `it has format ${head.format}, and this cell reads ${FORMAT}. Install the newer cell again`;
    throw new CellError("FAILED_PRECONDITION", `reading ${path}: ${found}`);
  }
  const entries: StoredEntry[] = [];
  for (let at = reader.offset; at + ENTRY_HEAD_BYTES <= bytes.length;) {
    const kind = KINDS[bytes[at + 4]!];
    const end = at + ENTRY_HEAD_BYTES + bytes.readUint16LE(at + 5);
    const isWhole = kind !== undefined && end <= bytes.length && end > at + ENTRY_HEAD_BYTES &&
      Bun.hash.crc32(bytes.subarray(at + 4, end)) === bytes.readUint32LE(at);
    if (isWhole) entries.push({ kind, bytes: Uint8Array.from(bytes.subarray(at + ENTRY_HEAD_BYTES, end)) });
    at = isWhole ? end : at + 1;
  }
  return { cluster: head.cluster, entries };
}

/** Returns the services that have no placement, according to the file. Throws like `readRecordFile`. */
export function pinnedServicesIn(path: string): Set<string> {
  const pinned = new Set<string>();
  for (const { kind, bytes } of readRecordFile(path)?.entries ?? []) {
    const record = kind === "record" ? ifWellFormed(() => readRecord(bytes)) : undefined;
    if (record?.body.kind !== "size") continue;
    if (isPinned(record.body)) pinned.add(serviceOf(record));
    else pinned.delete(serviceOf(record));
  }
  return pinned;
}

/** Adds the entries of another node's file to the file `path`, which no agent may have open. Throws like `readRecordFile`. */
export function mergeRecordFiles(from: string, path: string): void {
  const added = readRecordFile(from);
  if (added === undefined) return;
  const clockOf = ({ kind, bytes }: StoredEntry): number =>
    kind === "record" ? ifWellFormed(() => readRecord(bytes))?.clock ?? 0 : 0;
  // A much older record that follows a newer one in the file would count as its correction.
  const entries = [...added.entries, ...readRecordFile(path)?.entries ?? []]
    .map((entry) => ({ entry, clock: clockOf(entry) })).sort((one, other) => one.clock - other.clock);
  writeRecordFile(path, { cluster: added.cluster, entries: entries.map(({ entry }) => entry) });
}

/** Replaces a file that no agent has open. */
export function writeRecordFile(path: string, { cluster, entries }: StoredRecords): void {
  replaceFile(path, encode(entries, headOf(cluster)));
}

/**
 * Stores a node's fleet records on disk: a header with the cluster's id, then entries of CRC-32 (4), kind (1), length
 * (2) and bytes. New entries are appended off the event loop. The records are not in `state.db` because version 5e40779
 * rejects a database with an unknown table.
 */
export class RecordFile {
  #pending: StoredEntry[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  /**
   * The bytes that may be appended before the file is rewritten. The first write, and any write after a failure,
   * rewrite the file.
   */
  #headroomBytes = 0;
  #hasFailed = false;

  /** `all` returns every current entry, for rewriting the file. */
  constructor(
    private readonly path: string,
    private readonly cluster: string,
    private readonly all: () => Iterable<StoredEntry>,
    private readonly log: (line: string) => void,
  ) {}

  /** Queues an entry, and schedules writing the queue to the file within `WRITE_AFTER_MS`. */
  add(entry: StoredEntry): void {
    this.#pending.push(entry);
    this.#timer ??= setTimeout(() => void this.flush(), WRITE_AFTER_MS).unref();
  }

  /**
   * Writes the pending entries. A failure is logged once and not thrown, because a node with a full disk must keep
   * working.
   */
  async flush(): Promise<void> {
    try {
      await this.commit([], () => {});
    } catch (error) {
      if (!this.#hasFailed) this.log(`warn: ${toCellError(error).message}`);
      this.#hasFailed = true;
    }
  }

  /**
   * Makes entries durable, and then calls `publish`, which makes them part of `all`. Throws RESOURCE_EXHAUSTED when the disk is
   * full, else FAILED_PRECONDITION.
   */
  commit(entries: readonly StoredEntry[], publish: () => void): Promise<void> {
    const queue = this.#queue.then(() => this.#write(entries)).then(publish);
    this.#queue = queue.catch(() => {});
    return queue;
  }

  async #write(entries: readonly StoredEntry[]): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const added = encode([...this.#pending.splice(0), ...entries], new ByteWriter(KIB));
    if (added.length === 0) return;
    try {
      if (added.length <= this.#headroomBytes) await this.#append(added);
      else await this.#replace(entries);
      this.#hasFailed = false;
    } catch (error) {
      this.#headroomBytes = 0;
      const isFull = isDiskFull(error);
      const why = isFull ? "the disk is full. Make room and try again" : (error as Error).message;
      throw new CellError(isFull ? "RESOURCE_EXHAUSTED" : "FAILED_PRECONDITION", `writing ${this.path}: ${why}`, {
        cause: error,
      });
    }
  }

  async #append(bytes: Uint8Array): Promise<void> {
    await using file = await open(this.path, "r+");
    const { size } = await file.stat();
    try {
      const { bytesWritten } = await file.write(bytes, 0, bytes.length, size);
      if (bytesWritten < bytes.length) throw Object.assign(new Error("a short write"), { code: "ENOSPC" });
      await file.datasync();
      flushDriveCache(file.fd);
    } catch (error) {
      // Undo the partial write, so that a change that was reported as failed does not reappear after a restart.
      await file.truncate(size);
      throw error;
    }
    this.#headroomBytes -= bytes.length;
  }

  async #replace(entries: readonly StoredEntry[]): Promise<void> {
    const bytes = encode([...this.all(), ...entries], headOf(this.cluster));
    const temporary = join(dirname(this.path), `.${basename(this.path)}.new`);
    try {
      await using file = await open(temporary, "w", 0o600);
      await file.writeFile(bytes);
      await file.datasync();
      flushDriveCache(file.fd);
      await rename(temporary, this.path);
    } finally {
      await rm(temporary, { force: true });
    }
    syncPath(dirname(this.path));
    this.#headroomBytes = Math.max(bytes.length, GROWTH_BYTES_MIN);
  }
}

function headOf(cluster: string): ByteWriter {
  return new ByteWriter(GROWTH_BYTES_MIN).ascii(MAGIC).uint8(FORMAT).hex(cluster);
}

function encode(entries: readonly StoredEntry[], writer: ByteWriter): Uint8Array {
  for (const { kind, bytes } of entries) {
    const at = writer.length;
    writer.uint32(0).uint8(KINDS.indexOf(kind)).uint16(bytes.length).raw(bytes);
    writer.view.setUint32(at, Bun.hash.crc32(writer.bytes.subarray(at + 4, writer.length)), true);
  }
  return writer.finish();
}
