import type { LogMetadata } from "./log_metadata.ts";
import type { Disk, DiskFile } from "./disk.ts";
import { beginFrame, finishFrame } from "./checksummed_frame.ts";
import { type LogRecord, sizeOfRecord, writeRecord } from "./log_record.ts";

/** A file of the log, as far as it was written. */
export interface LogFile {
  readonly number: number;
  bytes: number;
  /** The highest index of an entry in it. */
  lastIndex: number;
}

/** Disks lose whole pages. */
const PAGE_BYTES = 4_096;
/** Of a file's full length, a group has this share at most, and a file grows by it. */
const GROUP_SHARE = 1 / 16;

export function logFileName(number: number): string {
  return `${String(number).padStart(10, "0")}.log`;
}

export function logFileNumber(name: string): number | undefined {
  const [, digits] = /^(\d{10})\.log$/.exec(name) ?? [];
  return digits === undefined ? undefined : Number(digits);
}

/** The end of the page that has the byte before `offset`. */
export function pageEnd(offset: number): number {
  return Math.ceil(offset / PAGE_BYTES) * PAGE_BYTES;
}

/** Whether a record is the mark of its own file, and not a group's beginning. */
export function isMark(record: LogRecord | undefined, file: number): record is LogRecord & { kind: "synced" } {
  return record?.kind === "synced" && record.file === file;
}

/** Writes the log, in groups that are there after a crash as a whole or not at all. */
export class LogFiles {
  #file: DiskFile | undefined;
  /** The length of the file with the zeros behind the log. */
  #filledBytes = 0;

  /** The last of `files` is written on; `fileBytes` is the length from which on a new one begins. */
  constructor(private readonly disk: Disk, private readonly files: LogFile[], private readonly fileBytes: number) {}

  /** A group is copied and checked on the event loop: a MiB takes less than a millisecond. */
  get groupBytesMax(): number {
    return this.fileBytes * GROUP_SHARE;
  }

  /**
   * Writes the last group once more: the system may show what the disk does not have, and forgets to write it after a
   * sync that failed. What is behind that group goes.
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

  /** Writes records as one group, and syncs. `metadata` are from before them. True if the log takes more space now. */
  async append(records: readonly LogRecord[], metadata: LogMetadata): Promise<boolean> {
    const previous = this.files.at(-1);
    const isNew = previous === undefined || previous.bytes >= this.fileBytes;
    const file = isNew ? await this.#begin(previous) : previous;
    const synced = { kind: "synced", file: file.number - 1, bytes: previous?.bytes ?? 0 } as const;
    const group = encodeGroup(isNew ? [synced, ...metadata.repeated(), ...records] : records, file.bytes);
    const hasGrown = await this.#fill(file.bytes + group.length);
    if (hasGrown) {
      // The zeros have to be on the disk, too: only then the length stays.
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
   * Notes down that the last group was synced, for when nothing else follows it: so damage can be told from a write that
   * was cut short. The note needs no sync; it lies on the next page, and the next group may overwrite it.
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
    // A crash may have left the beginning of one.
    await this.#file.truncate(0);
    this.#filledBytes = 0;
    return { number, bytes: 0, lastIndex: 0 };
  }

  /** Fills the file with zeros ahead of the log: a sync is quicker when the length stays. True if there was need. */
  async #fill(end: number): Promise<boolean> {
    const needed = pageEnd(end) + PAGE_BYTES;
    if (needed <= this.#filledBytes) return false;
    const zeros = new Uint8Array(Math.max(needed - this.#filledBytes, this.groupBytesMax));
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
