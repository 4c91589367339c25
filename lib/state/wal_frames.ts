import { openSync, readSync } from "node:fs";
import { tolerating } from "../base/mod.ts";
import { ownedFile } from "../host/sys/mod.ts";

/** The format of SQLite's log: https://sqlite.org/fileformat.html#the_write_ahead_log */
const HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = 24;
const MAGIC = 0x377f0682;
const PAGE_BYTES_MAX = 65_536;
const PAGE_BYTES_MIN = 512;
/** The offset of the header's checksum, which covers the bytes before it. */
const HEADER_SUM_OFFSET = 24;
const FRAME_SUMMED_BYTES = 8;
const FRAME_SUM_OFFSET = 16;

/** One database page in a write-ahead log. */
export interface WalFrame {
  /** The page number, starting at 1. */
  readonly page: number;
  /** The page's bytes. Valid only until the next frame is read. */
  readonly content: Uint8Array;
}

/** The pages in the log at `path` that SQLite would read: it ends at the first one whose checksum is wrong. */
export function* framesOf(path: string): Generator<WalFrame, void, void> {
  const fd = tolerating(["ENOENT"], () => openSync(path, "r"));
  if (fd === undefined) return;
  using _ = ownedFile(fd);
  const header = new DataView(new ArrayBuffer(HEADER_BYTES));
  if (!fill(fd, header, 0) || header.getUint32(0) >>> 1 !== MAGIC >>> 1) return;
  const pageBytes = header.getUint32(8);
  const sum = new LogSum((header.getUint32(0) & 1) === 0);
  sum.add(header, 0, HEADER_SUM_OFFSET);
  if (!sum.isAt(header, HEADER_SUM_OFFSET) || pageBytes < PAGE_BYTES_MIN || PAGE_BYTES_MAX % pageBytes !== 0) return;
  const frame = new DataView(new ArrayBuffer(FRAME_HEADER_BYTES + pageBytes));
  for (let at = HEADER_BYTES; fill(fd, frame, at); at += frame.byteLength) {
    // A frame with different salts is left over from the previous log.
    if (frame.getBigUint64(8) !== header.getBigUint64(16)) return;
    sum.add(frame, 0, FRAME_SUMMED_BYTES);
    sum.add(frame, FRAME_HEADER_BYTES, pageBytes);
    if (!sum.isAt(frame, FRAME_SUM_OFFSET)) return;
    yield { page: frame.getUint32(0), content: new Uint8Array(frame.buffer, FRAME_HEADER_BYTES) };
  }
}

/** The running checksum of a log. */
class LogSum {
  #first = 0;
  #second = 0;

  constructor(private readonly isLittleEndian: boolean) {}

  add(bytes: DataView, from: number, length: number): void {
    for (let at = from; at < from + length; at += 8) {
      this.#first = (this.#first + bytes.getUint32(at, this.isLittleEndian) + this.#second) >>> 0;
      this.#second = (this.#second + bytes.getUint32(at + 4, this.isLittleEndian) + this.#first) >>> 0;
    }
  }

  isAt(bytes: DataView, at: number): boolean {
    return bytes.getUint32(at) === this.#first && bytes.getUint32(at + 4) === this.#second;
  }
}

/** Reads `target` from offset `at`. Returns false if the file ends first. */
function fill(fd: number, target: DataView, at: number): boolean {
  return readSync(fd, target, 0, target.byteLength, at) === target.byteLength;
}
