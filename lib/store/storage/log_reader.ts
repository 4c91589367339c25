import { CellError } from "../../base/mod.ts";
import type { Base, Entry } from "../../raft/mod.ts";
import { checkpointFile, isCheckpointFile } from "./checkpoint.ts";
import { LogMetadata } from "./log_metadata.ts";
import type { Disk } from "./disk.ts";
import { damaged } from "./disk_errors.ts";
import { ChecksummedFrameReader, FRAME_HEADER_BYTES } from "./checksummed_frame.ts";
import { isMark, type LogFile, logFileName, logFileNumber, pageEnd } from "./log_files.ts";
import { type LogRecord, readRecords } from "./log_record.ts";

/** Reads a folder's log files, oldest first, and reconstructs the stored state. */
export class LogReader {
  readonly metadata = new LogMetadata();
  /** All entries after the log's base. */
  readonly entries: Entry[] = [];
  readonly files: LogFile[] = [];
  /** The last group of records in the last log file. It may never have been synced, so it is rewritten at startup. */
  lastGroup: Uint8Array = new Uint8Array();
  /** A message for the program's log if a torn write was found; otherwise undefined. */
  notice: string | undefined;

  private constructor(private readonly disk: Disk) {}

  /** Reads the log on `disk`. Throws DATA_LOSS if data that was once synced is damaged. */
  static async read(disk: Disk): Promise<LogReader> {
    const reader = new LogReader(disk);
    const names = await disk.list();
    const numbers = unbroken(names.map(logFileNumber).filter((number) => number !== undefined));
    for (const number of numbers) {
      reader.#addFile(number, await disk.read(logFileName(number), 0, Infinity), number === numbers.at(-1));
    }
    if (reader.files.length === 0 && names.some(isCheckpointFile)) {
      throw damaged(disk.path, "there is a state machine, and the log that belongs to it is missing");
    }
    const { checkpoint, partialSnapshot } = reader.metadata;
    for (const id of [checkpoint?.id, partialSnapshot?.id]) {
      if (id !== undefined && !names.includes(checkpointFile(id))) {
        throw damaged(`${disk.path}/${checkpointFile(id)}`, "the file is missing");
      }
    }
    return reader;
  }

  #addFile(number: number, bytes: Uint8Array, isLast: boolean): void {
    const frames = new ChecksummedFrameReader(bytes);
    if (frames.foreignVersion !== undefined) throw this.#foreign(number, frames.foreignVersion);
    const file = { number, bytes: 0, lastIndex: 0 };
    for (let payload; (payload = frames.payloadAt(file.bytes)) !== undefined;) {
      const records = [...readRecords(payload)];
      if (isMark(records[0], number)) break;
      if (file.bytes === 0) this.#checkPrevious(records[0]);
      for (const record of records) this.#add(record, file);
      const end = file.bytes + FRAME_HEADER_BYTES + payload.length;
      this.lastGroup = bytes.subarray(file.bytes, end);
      file.bytes = end;
    }
    this.#checkRest(frames, file);
    const isUnfinished = file.bytes === 0;
    if (isUnfinished && (!isLast || (number > 1 && this.files.length === 0))) throw this.#damagedAt(file);
    if (isUnfinished) return;
    this.files.push(file);
    const isCut = bytes.subarray(file.bytes, pageEnd(file.bytes)).some((byte) => byte !== 0);
    if (isLast && isCut) {
      this.notice = `a crash has cut the last write to ${this.#pathOf(number)} short, at byte ${file.bytes}. ` +
        "It was never reported as done, and is cut off.";
    }
  }

  #add(record: LogRecord, file: LogFile): void {
    this.metadata.add(record);
    if (record.kind === "entry") {
      file.lastIndex = Math.max(file.lastIndex, record.entry.index);
      this.#put(record.entry);
    } else if (record.kind === "base") this.#forgetUpTo(record.base);
    else if (record.kind === "installed") this.entries.length = 0;
  }

  #put(entry: Entry): void {
    const { entries } = this;
    const position = entry.index - (entries[0]?.index ?? entry.index);
    if (position < entries.length) entries.length = Math.max(0, position);
    entries.push(entry);
  }

  #forgetUpTo({ index }: Base): void {
    const first = this.entries[0]?.index ?? Infinity;
    if (first <= index) this.entries.splice(0, index - first + 1);
  }

  /** Checks the previous file's length against the length recorded at the start of this file. */
  #checkPrevious(first: LogRecord | undefined): void {
    const previous = this.files.at(-1);
    if (previous === undefined || first?.kind !== "synced") return;
    if (first.bytes !== previous.bytes) throw this.#damagedAt(previous);
  }

  /**
   * Checks that no intact group follows the end of the log. A crash can tear only the last group, since each is synced
   * before the next is written. So intact data after a broken group proves corruption.
   */
  #checkRest(frames: ChecksummedFrameReader, file: LogFile): void {
    for (const payload of frames.payloadsFrom(file.bytes)) {
      const [first] = readRecords(payload);
      if (!isMark(first, file.number) || first.bytes > file.bytes) throw this.#damagedAt(file);
    }
  }

  #damagedAt({ number, bytes }: LogFile): CellError {
    const last = this.entries.at(-1)?.index ?? this.metadata.base.index;
    return damaged(this.#pathOf(number), `the log is damaged at byte ${bytes}, after entry ${last}`);
  }

  #foreign(number: number, version: string): CellError {
    const found = `it has version ${version}, and this program knows version 1`;
    return new CellError("FAILED_PRECONDITION", `reading ${this.#pathOf(number)}: ${found}. Use a newer one.`);
  }

  #pathOf(number: number): string {
    return `${this.disk.path}/${logFileName(number)}`;
  }
}

/**
 * Returns the last run of consecutive log file numbers, sorted. Old files are removed without syncing the folder, so a
 * crash may bring some of them back.
 */
function unbroken(numbers: number[]): number[] {
  numbers.sort((a, b) => a - b);
  const gap = numbers.findLastIndex((number, at) => at > 0 && number !== numbers[at - 1]! + 1);
  return numbers.slice(Math.max(0, gap));
}
