import { isHole } from "../../host/sys/file_events/mod.ts";
import {
  BLOCKS_MAX,
  type FileEntry,
  hashBlock,
  isZeros,
  PLAIN_BLOCK_BYTES,
  type TableEntry,
  UNKNOWN_HASH,
  WRITE_BYTES_MAX,
} from "../changes/mod.ts";
import { readAt } from "./confined_folder.ts";
import type { FileAccess } from "./file_access.ts";

const GROWTH = 1.125;
/** The number of recent block changes to remember. A reader that is further behind compares all hashes. */
const RECENT_MAX = 4096;
const scratch = Buffer.allocUnsafeSlow(WRITE_BYTES_MAX);

/** The hashes of a file's blocks. */
export type Contents = Pick<FileEntry, "size" | "blockBytes" | "hashes">;

/** Thrown if a file would take the folder beyond the maximum number of blocks. */
export class FileTooLarge extends Error {}

/** One state of a file, as hashes. The bytes stay in the file, where the program may overwrite them. */
export class FileImage implements Contents {
  size = 0;
  hashes: BigUint64Array = new BigUint64Array(0);
  /** A counter that is incremented whenever a block's hash changes. */
  version = 0;
  /** The indexes of the most recently changed blocks, one for each version. */
  #recent: number[] = [];
  /** Whether the last read found only zeros. Only then does the next one ask for a hole, which costs a system call. */
  #mayBeInHole = false;

  constructor(protected readonly file: FileAccess, readonly blockBytes: number) {}

  get blockCount(): number {
    return Math.ceil(this.size / this.blockBytes);
  }

  /** The number of blocks that are read at once. */
  get runBlocks(): number {
    return WRITE_BYTES_MAX / this.blockBytes;
  }

  /** Sets the file's size. New blocks are `UNKNOWN_HASH`. Throws FileTooLarge. */
  resize(size: number): void {
    const count = Math.ceil(size / this.blockBytes);
    // Keep counting a shrunken file's former blocks toward `BLOCKS_MAX`, because its array of hashes does not shrink.
    const charged = Math.max(count, Math.floor(this.hashes.length / GROWTH));
    if (this.file.context.blocks - this.file.blocks + charged > BLOCKS_MAX) throw new FileTooLarge();
    this.file.charge(charged);
    const before = this.hashes.fill(UNKNOWN_HASH, count, this.blockCount);
    if (count > before.length) (this.hashes = new BigUint64Array(Math.floor(count * GROWTH))).set(before);
    this.size = size;
  }

  setHash(index: number, hash: bigint): void {
    if (index >= this.blockCount || this.hashes[index] === hash) return;
    this.hashes[index] = hash;
    this.version++;
    if (this.#recent.push(index) > Math.min(RECENT_MAX, this.blockCount)) {
      this.#recent = this.#recent.slice(this.#recent.length >> 1);
    }
  }

  /** Hashes a run of blocks as the file has them now. */
  hashRun(first: number, count: number): void {
    const bytes = this.read(first, count, scratch);
    for (let at = 0, index = first; at < bytes.length; at += this.blockBytes, index++) {
      this.setHash(index, hashBlock(bytes.subarray(at, at + this.blockBytes), index));
    }
  }

  /** Reads a run of blocks and verifies their hashes. Returns undefined if the program has overwritten one. */
  readVerified(
    first: number,
    count: number,
    into: Buffer = Buffer.allocUnsafe(this.#runBytes(first, count)),
  ): Buffer | undefined {
    const bytes = this.read(first, count, into);
    for (let at = 0, index = first; at < bytes.length; at += this.blockBytes, index++) {
      if (this.hashes[index] !== hashBlock(bytes.subarray(at, at + this.blockBytes), index)) return undefined;
    }
    return bytes;
  }

  /** Whether a run of blocks still has its hashes. */
  matches(first: number, count: number): boolean {
    return this.readVerified(first, count, scratch) !== undefined;
  }

  /**
   * Returns the sorted indexes of the blocks in which a copy differs. It is faster with `equalAt`, the `version` at
   * which the copy was last equal.
   */
  differences(entry: TableEntry | undefined, equalAt = -Infinity): number[] {
    const theirs = entry?.kind === "file" && entry.blockBytes === this.blockBytes
      ? entry.hashes
      : new BigUint64Array(0);
    const count = this.blockCount;
    const from = this.#recent.length - (this.version - equalAt);
    if (from >= 0) {
      const changed = [...new Set(this.#recent.slice(from))];
      return changed.filter((index) => index < count && theirs[index] !== this.hashes[index]).sort((a, b) => a - b);
    }
    // Compare the hashes in 32-bit halves, because reading a bigint allocates.
    const a = halves(this.hashes);
    const b = halves(theirs);
    const blocks = [] as number[];
    for (let at = 0; at < 2 * count; at += 2) {
      if (at >= b.length || a[at] !== b[at] || a[at + 1] !== b[at + 1]) blocks.push(at >> 1);
    }
    return blocks;
  }

  protected read(first: number, count: number, into: Buffer): Buffer {
    const length = this.#runBytes(first, count);
    const bytes = into.subarray(0, length);
    const offset = first * this.blockBytes;
    // Reading a hole would fill the page cache with zeros, which takes 2 s for each GB.
    if (this.#mayBeInHole && isHole(this.file.fd(), offset, length)) return bytes.fill(0);
    bytes.fill(0, readAt(this.file.fd(), offset, length, into).length);
    this.#mayBeInHole = length >= PLAIN_BLOCK_BYTES && isZeros(bytes);
    return bytes;
  }

  #runBytes(first: number, count: number): number {
    return Math.min(count * this.blockBytes, this.size - first * this.blockBytes);
  }
}

function halves({ buffer, byteOffset, length }: BigUint64Array): Int32Array {
  return new Int32Array(buffer, byteOffset, 2 * length);
}
