import { closeSync, fstatSync, openSync, readSync, type Stats, statSync } from "node:fs";
import { KIB, tolerating } from "../../base/mod.ts";
import { headOf, type LogSegment } from "./log_segment.ts";
import { type LogLine, parseLine } from "./log_line.ts";
import { type LogPaths, logPaths } from "./log_paths.ts";
import { LineBuffer } from "./line_buffer.ts";

/** The maximum number of bytes read from one log per poll, so that the other logs get their turn. */
const TURN_BYTES_MAX = 64 * KIB;
const NEWLINE = 10;

/** The read buffer that all logs share. */
const block = new Uint8Array(TURN_BYTES_MAX);

/**
 * Reads the lines appended to one log. It keeps the file open, so that it can finish reading after a rotation and the
 * inode is not reused.
 */
export class LogTail implements Disposable {
  readonly #paths: LogPaths;
  readonly #line = new LineBuffer();
  #file: { readonly fd: number; readonly inode: number } | undefined;
  #position = 0;
  /** The file's first bytes. They include the first timestamp, and so identify the contents. */
  #head = "";
  #time: Date;

  /** Starts reading at the end of `part`, or at the beginning of the log without it. */
  constructor(private readonly instance: string, part?: LogSegment) {
    this.#paths = logPaths(instance);
    this.#time = new Date(part?.modifiedMs ?? 0);
    if (part === undefined) return;
    // The file may have been rotated since the snapshot.
    const which = (["current", "old"] as const).find((path) => statOf(this.#paths[path])?.ino === part.inode);
    if (which === undefined) return;
    this.#open(which);
    this.#position = part.sizeBytes;
  }

  /** Returns the complete lines appended since the last call. */
  read(): LogLine[] {
    const lines: LogLine[] = [];
    for (let left = TURN_BYTES_MAX; left > 0;) {
      if (this.#file === undefined && !this.#open("current")) break;
      const file = this.#file!;
      // Stat before reading, so that the read includes everything written before a rotation that the stat sees.
      const current = statOf(this.#paths.current);
      const length = readSync(file.fd, block, 0, left, this.#position);
      // Check for a truncation after the read. If the file was emptied and has grown again, the read returned new
      // contents from the old position.
      if (this.#wasEmptied(file.fd, length)) {
        this.#afterEmptying(lines);
        continue;
      }
      if (length === 0) {
        if (current === undefined || current.ino === file.inode) break;
        this.#next(file.inode, lines);
      }
      this.#position += length;
      left -= length;
      this.#split(block.subarray(0, length), lines);
    }
    return lines;
  }

  [Symbol.dispose](): void {
    if (this.#file !== undefined) closeSync(this.#file.fd);
    this.#file = undefined;
  }

  /** Whether the file was emptied since the last read, as a sandboxed worker does to rotate it. It may have grown again. */
  #wasEmptied(fd: number, length: number): boolean {
    if (length === 0) return fstatSync(fd).size < this.#position;
    const head = headOf(fd);
    if (this.#position > 0 && !head.startsWith(this.#head)) return true;
    this.#head = head;
    return false;
  }

  /**
   * Finds where to continue after a rotation has emptied the log file: at the same position in the rotated copy if
   * there is one, or else at the beginning of the emptied file.
   */
  #afterEmptying(lines: LogLine[]): void {
    const position = this.#position;
    const head = this.#head;
    this[Symbol.dispose]();
    if (!this.#open("old")) return;
    const { fd } = this.#file!;
    if (this.#head.startsWith(head) && fstatSync(fd).size >= position) return void (this.#position = position);
    // If the rotated copy has a later first timestamp than the file that was being read, this reader has missed a whole
    // rotation.
    if (this.#head > head) return this.#tellOfGap(lines);
    this[Symbol.dispose]();
  }

  #tellOfGap(lines: LogLine[]): void {
    const text = "lines may be missing here: the log was rotated faster than it was read";
    lines.push({ instance: this.instance, time: this.#time, stream: "system", text });
  }

  /** Continues with the next file, after a rotated or removed file has been read to its end. */
  #next(inode: number, lines: LogLine[]): void {
    if (!this.#line.isEmpty) this.#add(lines);
    const old = statOf(this.#paths.old);
    const isMissed = old !== undefined && old.ino !== inode && old.size > 0;
    if (isMissed) this.#tellOfGap(lines);
    this[Symbol.dispose]();
    this.#open(isMissed ? "old" : "current");
  }

  #open(which: keyof LogPaths): boolean {
    const fd = tolerating(["ENOENT"], () => openSync(this.#paths[which], "r"));
    if (fd === undefined) return false;
    this.#file = { fd, inode: fstatSync(fd).ino };
    this.#head = headOf(fd);
    this.#position = 0;
    return true;
  }

  #split(bytes: Uint8Array, lines: LogLine[]): void {
    let start = 0;
    for (let newline = bytes.indexOf(NEWLINE); newline !== -1; newline = bytes.indexOf(NEWLINE, start)) {
      this.#line.append(bytes.subarray(start, newline));
      this.#add(lines);
      start = newline + 1;
    }
    if (start < bytes.length) this.#line.append(bytes.subarray(start));
  }

  #add(lines: LogLine[]): void {
    const { timeMs, ...rest } = parseLine(this.#line.take());
    if (timeMs !== undefined) this.#time = new Date(timeMs);
    lines.push({ instance: this.instance, time: this.#time, ...rest });
  }
}

function statOf(path: string): Stats | undefined {
  return statSync(path, { throwIfNoEntry: false });
}
