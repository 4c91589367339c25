import { KIB, setBounded } from "../../base/mod.ts";
import { type Change, type FileEntry, UNKNOWN_HASH } from "../changes/mod.ts";
import type { DatabaseImage } from "./database_image.ts";

/** The number of pages whose difference is kept for the other copies. Each has less than half a page of bytes. */
const KEPT_MAX = 256;
/** Pages are compared in chunks of this size. */
const CHUNK_BYTES = 64;
/** Each range costs a copy a system call, so one write is cheaper than more of them. */
const RANGES_MAX = 3;
const PAGE_BYTES_MAX = 64 * KIB;

const latestPage = Buffer.allocUnsafeSlow(PAGE_BYTES_MAX);
const earlierPage = Buffer.allocUnsafeSlow(PAGE_BYTES_MAX);

interface Range {
  readonly start: number;
  readonly bytes: Uint8Array;
}

/** The ranges that a copy writes to update a page whose hash is `from`. */
interface Difference {
  readonly from: bigint;
  readonly ranges: readonly Range[];
}

/**
 * Reduces the write of a database's page to the bytes that a copy lacks. A small commit changes a page's header and one
 * row. Sending the whole page would cost more in compression, journals and garbage than all other work for it.
 */
export class PagePatches {
  /** The latest differences, by the hash of their result. A hash also names the page's index. */
  readonly #differences = new Map<bigint, Difference>();

  /** Returns the changes that bring these pages of a copy up to date. Undefined if the program has overwritten one. */
  changesFor(copy: FileEntry, image: DatabaseImage, pages: readonly number[]): Change[] | undefined {
    const all: Change[] = [];
    for (const index of pages) {
      const changes = this.#changesOf(copy.path, image, index, copy.hashes[index] ?? UNKNOWN_HASH);
      if (changes === undefined) return undefined;
      all.push(...changes);
    }
    return all;
  }

  /** The copy gets the whole page unless its version, which has the hash `theirs`, is the one before the last commit. */
  #changesOf(path: string, image: DatabaseImage, index: number, theirs: bigint): Change[] | undefined {
    const hash = image.hashes[index]!;
    const offset = index * image.blockBytes;
    let difference = this.#differences.get(hash);
    if (difference?.from !== theirs) {
      const bytes = image.readVerified(index, 1, latestPage);
      if (bytes === undefined) return undefined;
      const earlier = image.readEarlier(index, theirs, earlierPage);
      const ranges = earlier?.length === bytes.length ? differingRanges(bytes, earlier) : undefined;
      if (ranges === undefined) return [{ kind: "write", path, offset, bytes: Buffer.from(bytes) }];
      difference = { from: theirs, ranges };
      setBounded(this.#differences, hash, difference, KEPT_MAX);
    }
    return difference.ranges.map(({ start, bytes }, at, all) => ({
      kind: "patch",
      path,
      offset: offset + start,
      bytes,
      hash: at === all.length - 1 ? hash : UNKNOWN_HASH,
    }));
  }
}

/** Returns copies of the ranges in which `ours` differs. Undefined if there is none, or the whole page is cheaper. */
export function differingRanges(ours: Buffer, theirs: Buffer): Range[] | undefined {
  const spans: { start: number; end: number }[] = [];
  const isEqualAt = chunkComparer(ours, theirs);
  let changedBytes = 0;
  for (let start = 0; start < ours.length; start += CHUNK_BYTES) {
    if (isEqualAt(start)) continue;
    changedBytes += CHUNK_BYTES;
    const last = spans.at(-1);
    if (last?.end === start) last.end += CHUNK_BYTES;
    else spans.push({ start, end: start + CHUNK_BYTES });
  }
  if (spans.length === 0 || spans.length > RANGES_MAX || changedBytes >= ours.length / 2) return undefined;
  return spans.map(({ start, end }) => ({ start, bytes: Buffer.from(ours.subarray(start, end)) }));
}

/** `Buffer.compare` costs more for each call than this loop does for a chunk. */
function chunkComparer(one: Buffer, other: Buffer): (start: number) => boolean {
  const ones = new DataView(one.buffer, one.byteOffset, one.length);
  const others = new DataView(other.buffer, other.byteOffset, other.length);
  return (start) => {
    for (let at = start; at < start + CHUNK_BYTES; at += 4) {
      if (ones.getInt32(at, true) !== others.getInt32(at, true)) return false;
    }
    return true;
  };
}
