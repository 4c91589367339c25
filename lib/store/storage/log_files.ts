import type { LogMetadata } from "./log_metadata.ts";
import type { Disk, DiskFile } from "./disk.ts";
import { beginFrame, finishFrame } from "./checksummed_frame.ts";
import { type LogRecord, sizeOfRecord, writeRecord } from "./log_record.ts";

/** One file of the log, with the number of bytes written so far. */
export interface LogFile {
  readonly number: number;
  bytes: number;
  /** The highest index of a log entry in this file. */
  lastIndex: number;
}

/** The disk's page size. A crash loses or damages whole pages. */
const PAGE_BYTES = 4_096;
/**
 * The maximum size of a group of records written with one sync, as a fraction of a full log file. Files also grow in
 * steps of this size.
 */
const GROUP_SHARE = 1 / 16;

export function logFileName(number: number): string {
  return `${String(number).padStart(10, "0")}.log`;
}

export function logFileNumber(name: string): number | undefined {
  const [, digits] = /^(\d{10})\.log$/.exec(name) ?? [];
  return digits === undefined ? undefined : Number(digits);
}

/** Rounds `offset` up to a page boundary. */
export function pageEnd(offset: number): number {
  return Math.ceil(offset / PAGE_BYTES) * PAGE_BYTES;
}

/**
 * Reports whether a record is the trailing marker that says `file` was synced (`LogFiles.mark`), rather than the first
 * record of a new group.
 */
export function isMark(record: LogRecord | undefined, file: number): record is LogRecord & { kind: "synced" } {
  return record?.kind === "synced" && record.file === file;
}

/** Writes the log in groups of records. After a crash, each group is either complete or absent. */
export class LogFiles {
  #file: DiskFile | undefined;
  /** The current file's length, including the preallocated zeros after the log. */
  #filledBytes = 0;

  /** Appends to the last of `files`, and starts a new file once it reaches `fileBytes`. */
  constructor(private readonly disk: Disk, private readonly files: LogFile[], private readonly fileBytes: number) {}

  /**
   * The maximum size of a group of records written with one sync. A group is copied and checksummed on the event loop,
   * which takes less than a millisecond per MiB.
   */
  get groupBytesMax(): number {
    return this.fileBytes * GROUP_SHARE;
  }

  /**
   * Rewrites the last group and truncates everything after it. After a failed sync, the page cache may show data that
   * the kernel will never write.
   */
  async resume(lastGroup: Uint8Array): Promise<void> {
    const last = this.files.at(-1);
    if (last === undefined) return;
    this.#file = await this.disk.open(logFileName(last.number));
    await this.#file.truncate(last.bytes);
    this.#filledBytes = last.bytes;
    await this.#file.write(lastGroup, last.bytes - lastGroup.length);
    await this.#file.sync();
    await this.disk.syncFolder();
    await this.mark();
  }

  /**
   * Writes records as one group, and syncs. `metadata` is the state before these records. Returns true if the log's
   * files have grown. Without `hasHeadroom`, they grow only as far as needed, and leave the rest to other programs.
   */
  async append(records: readonly LogRecord[], metadata: LogMetadata, hasHeadroom: boolean): Promise<boolean> {
    const previous = this.files.at(-1);
    const isNew = previous === undefined || previous.bytes >= this.fileBytes;
    const file = isNew ? await this.#begin(previous) : previous;
    const synced = { kind: "synced", file: file.number - 1, bytes: previous?.bytes ?? 0 } as const;
    const group = encodeGroup(isNew ? [synced, ...metadata.repeated(), ...records] : records, file.bytes);
    const hasGrown = await this.#fill(file.bytes + group.length, hasHeadroom ? this.groupBytesMax : 0);
    if (hasGrown) {
      // Sync the whole file, since its new length is durable only once the zeros are.
      await this.#file!.write(group, file.bytes);
      await this.#file!.sync();
    } else await this.#file!.writeSynced(group, file.bytes);
    if (isNew) {
      await this.disk.syncFolder();
      this.files.push(file);
    }
    file.bytes += group.length;
    for (const record of records) {
      if (record.kind === "entry") file.lastIndex = Math.max(file.lastIndex, record.entry.index);
    }
    return hasGrown;
  }

  /**
   * Writes a mark that the last group was synced, so that damage to it can be distinguished from a torn write. The mark
   * needs no sync. It is on the next page, and the next group may overwrite it.
   */
  async mark(): Promise<void> {
    const { number, bytes } = this.files.at(-1)!;
    const at = pageEnd(bytes);
    await this.#file!.write(encodeGroup([{ kind: "synced", file: number, bytes }], at), at);
  }

  /** Removes the files that have only entries up to `index`. */
  async forgetUpTo(index: number): Promise<void> {
    while (this.files.length > 1 && this.files[0]!.lastIndex <= index) {
      await this.disk.remove(logFileName(this.files.shift()!.number));
    }
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }

  async #begin(previous: LogFile | undefined): Promise<LogFile> {
    const number = (previous?.number ?? 0) + 1;
    await this.#file?.close();
    this.#file = await this.disk.open(logFileName(number));
    // A crash may have left a partial file with this number.
    await this.#file.truncate(0);
    this.#filledBytes = 0;
    return { number, bytes: 0, lastIndex: 0 };
  }

  /**
   * Preallocates zeros ahead of the log, because a sync is faster if the file's length is unchanged. Returns true if
   * the file grew.
   */
  async #fill(end: number, stepBytes: number): Promise<boolean> {
    const needed = pageEnd(end) + PAGE_BYTES;
    if (needed <= this.#filledBytes) return false;
    const zeros = new Uint8Array(Math.max(needed - this.#filledBytes, stepBytes));
    await this.#file!.write(zeros, this.#filledBytes);
    this.#filledBytes += zeros.length;
    return true;
  }
}

function encodeGroup(records: readonly LogRecord[], offset: number): Uint8Array {
  const writer = beginFrame(records.reduce((sum, record) => sum + sizeOfRecord(record), 0));
  for (const record of records) writeRecord(writer, record);
  return finishFrame(writer, offset);
}
