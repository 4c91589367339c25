import { fstatSync } from "node:fs";
import { KIB } from "../../base/mod.ts";
import { hashBlock } from "../changes/mod.ts";
import { readAt } from "./confined_folder.ts";
import type { Steps } from "./steps.ts";

/** https://sqlite.org/fileformat.html#the_write_ahead_log */
const MAGIC = 0x377f0682;
const HEADER = { pageBytes: 8, salts: 16, sum: 24, length: 32 };
const FRAME = { pageCount: 4, salts: 8, sum: 16, page: 24 };
/** A transaction with more frames than this is read only after it has committed. */
const UNCOMMITTED_FRAMES_MAX = 256;
const scratch = Buffer.allocUnsafeSlow(256 * KIB);
const scratchView = new DataView(scratch.buffer, scratch.byteOffset, scratch.length);
const scratchWords = new Int32Array(scratch.buffer, scratch.byteOffset, scratch.length / 4);

type Checksum = readonly [number, number];

/** Receives the committed state that a log or journal describes. Page indexes start at 0. */
export interface PageListener {
  resize(size: number): void;
  setHash(index: number, hash: bigint): void;
}

/** Whether this is a valid SQLite page size. */
export function isPageSize(bytes: number): boolean {
  return bytes >= 512 && 64 * KIB % bytes === 0;
}

/** Follows one generation of a write-ahead log, that is, until SQLite restarts it with new salts. */
export class WalReader {
  /** The position in the log of each page's last committed version. */
  readonly offsets = new Map<number, number>();
  /** The position of the version before that, if this log has one. */
  readonly earlierOffsets = new Map<number, number>();
  readonly pageBytes: number;
  /** The database's size after the last commit. */
  size: number | undefined;
  readonly #frameBytes: number;
  #end = HEADER.length;
  #sum: Checksum;

  private constructor(readonly fd: () => number | undefined, private readonly header: Buffer) {
    this.pageBytes = header.readUInt32BE(HEADER.pageBytes);
    this.#frameBytes = FRAME.page + this.pageBytes;
    this.#sum = [header.readInt32BE(HEADER.sum), header.readInt32BE(HEADER.sum + 4)];
  }

  /** Opens a write-ahead log. Returns undefined if SQLite would treat it as empty. */
  static open(fd: () => number | undefined): WalReader | undefined {
    const header = readAt(fd(), 0, HEADER.length, scratch);
    if (header.length < HEADER.length || header.readUInt32BE(0) >>> 1 !== MAGIC >>> 1) return undefined;
    const log = new WalReader(fd, Buffer.from(header));
    return isPageSize(log.pageBytes) && hasSum(HEADER.sum, log.#add([0, 0], 0, HEADER.sum)) ? log : undefined;
  }

  /**
   * Reads the commits from before this call. Returns false if SQLite has restarted the WAL, or a commit that was read
   * has been overwritten.
   */
  *follow(listener?: PageListener): Steps<boolean> {
    yield* this.#readCommits(listener);
    return (this.size === undefined || this.#hasLastCommit()) &&
      readAt(this.fd(), 0, HEADER.length, scratch).equals(this.header);
  }

  /**
   * Reads the remaining old commits after SQLite has restarted the WAL and begun to overwrite it from the front.
   * Returns false if some of them may be lost.
   */
  *finish(listener: PageListener): Steps<boolean> {
    return (yield* this.#readCommits(listener)) && this.size !== undefined && this.#hasLastCommit();
  }

  /** Returns the number of log restarts since `earlier`. Each restart increments the first salt. */
  restartsSince(earlier: WalReader): number {
    return this.header.readUInt32BE(HEADER.salts) - earlier.header.readUInt32BE(HEADER.salts) >>> 0;
  }

  /**
   * Reads new commits, and returns true if it stopped at an invalid frame. Reaching the end of the file proves less,
   * because `journal_size_limit` truncates logs.
   */
  *#readCommits(listener: PageListener | undefined): Steps<boolean> {
    const frameBytes = this.#frameBytes;
    let pending: { index: number; hash: bigint }[] = [];
    let offset = this.#end;
    let sum = this.#sum;
    let limit = Infinity;
    for (let frames = 3; offset < limit; frames *= 4) {
      frames = Math.min(frames, Math.floor(scratch.length / frameBytes));
      const { length } = readAt(this.fd(), offset, frames * frameBytes, scratch);
      const wasShort = pending.length < UNCOMMITTED_FRAMES_MAX;
      for (let at = 0; at + frameBytes <= length; at += frameBytes) {
        const index = scratchView.getUint32(at) - 1;
        if (index < 0 || !this.#hasSalts(at)) return true;
        sum = this.#add(this.#add(sum, at, FRAME.salts), at + FRAME.page, this.pageBytes);
        if (!hasSum(at + FRAME.sum, sum)) return true;
        pending.push({ index, hash: hashBlock(scratch.subarray(at + FRAME.page, at + frameBytes), index) });
        offset += frameBytes;
        const pageCount = scratchView.getUint32(at + FRAME.pageCount);
        if (pageCount === 0) continue;
        this.#sum = sum;
        this.size = pageCount * this.pageBytes;
        listener?.resize(this.size);
        for (const { index, hash } of pending) {
          const earlier = this.offsets.get(index);
          if (earlier !== undefined) this.earlierOffsets.set(index, earlier);
          this.offsets.set(index, this.#end + FRAME.page);
          listener?.setHash(index, hash);
          this.#end += frameBytes;
        }
        pending = [];
      }
      if (length < frames * frameBytes) break;
      // A writer that never pauses must not keep this loop going.
      if (limit === Infinity) limit = fstatSync(this.fd()!).size;
      yield;
      if (wasShort && pending.length >= UNCOMMITTED_FRAMES_MAX && !(yield* this.#findsCommit(offset, limit))) break;
    }
    return false;
  }

  *#findsCommit(offset: number, limit: number): Steps<boolean> {
    for (; offset < limit; offset += this.#frameBytes) {
      if (readAt(this.fd(), offset, FRAME.page, scratch).length < FRAME.page || !this.#hasSalts(0)) break;
      if (scratchView.getUint32(FRAME.pageCount) !== 0) return true;
      yield;
    }
    return false;
  }

  #hasLastCommit(): boolean {
    return readAt(this.fd(), this.#end - this.#frameBytes, FRAME.page, scratch).length === FRAME.page &&
      hasSum(FRAME.sum, this.#sum);
  }

  #hasSalts(frameAt: number): boolean {
    return this.header.compare(scratch, frameAt + FRAME.salts, frameAt + FRAME.sum, HEADER.salts, HEADER.sum) === 0;
  }

  #add(sum: Checksum, from: number, length: number): Checksum {
    if ((this.header[3]! & 1) === 0) return addWords(sum[0], sum[1], from >> 2, from + length >> 2);
    // The log is from a big-endian machine.
    const swapped = scratch.subarray(from, from + length).swap32();
    const result = addWords(sum[0], sum[1], from >> 2, from + length >> 2);
    swapped.swap32();
    return result;
  }
}

function addWords(first: number, second: number, from: number, end: number): Checksum {
  let a = first | 0;
  let b = second | 0;
  for (let at = from; at < end; at += 2) {
    a = (a + scratchWords[at]! | 0) + b | 0;
    b = (b + scratchWords[at + 1]! | 0) + a | 0;
  }
  return [a, b];
}

function hasSum(at: number, [first, second]: Checksum): boolean {
  return scratchView.getInt32(at) === first && scratchView.getInt32(at + 4) === second;
}
