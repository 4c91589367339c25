import { KIB, setBounded } from "../../base/mod.ts";
import { type Change, UNKNOWN_HASH } from "../changes/mod.ts";

const PAGE_BYTES = 4 * KIB;
/** The number of block versions to remember. They cover 4 GiB of files, in about 12 MiB of memory. */
const VERSIONS_MAX = 32_768;
/** A replaced version is needed only by the copies that lag, so a busy block does not push out the others. */
const REPLACED_MAX = 4096;
/** The number of recently changed pages whose bytes are kept, which takes 1 MiB. */
const KEPT_PAGES_MAX = 256;
/** A block with more changed pages is being filled, and keeping them would push out the pages that change again. */
const CHANGED_PAGES_MAX = 4;

type Write = Extract<Change, { kind: "write" }>;

interface Range {
  start: number;
  end: number;
}

/**
 * Reduces the write of a block to the pages that a copy lacks. It keeps the hashes of pages by the hash of their block, so
 * it needs to know nothing about files or copies, and a forgotten block is only sent whole.
 *
 * It also keeps the bytes of the pages that have changed last, by their hashes. A database rewrites the last page of its
 * log for each commit, and a copy then gets only the new record.
 */
export class BlockPatches {
  readonly #pages = new Map<bigint, BigUint64Array>();
  readonly #replaced = new Map<bigint, BigUint64Array>();
  readonly #keptPages = new Map<bigint, Uint8Array>();

  /** Notes a block's contents, which had the hash `before` until now. */
  remember(before: bigint, hash: bigint, bytes: Uint8Array): void {
    const replaced = before === hash ? undefined : this.#pages.get(before);
    if (replaced !== undefined) {
      this.#pages.delete(before);
      setBounded(this.#replaced, before, replaced, REPLACED_MAX);
    }
    if (bytes.length <= PAGE_BYTES || this.#pages.has(hash)) return;
    const pages = new BigUint64Array(Math.ceil(bytes.length / PAGE_BYTES));
    for (let page = 0; page < pages.length; page++) pages[page] = Bun.hash.xxHash3(pageOf(bytes, page));
    setBounded(this.#pages, hash, pages, VERSIONS_MAX);
    if (replaced !== undefined) this.#keepChangedPages(bytes, pages, replaced);
  }

  /** Returns changes with the effect of `write`, whose one block has `hash`, on a copy whose block has the hash `theirs`. */
  reduce(write: Write, hash: bigint, theirs: bigint): Change[] {
    const ours = this.#pages.get(hash);
    const old = this.#pages.get(theirs) ?? this.#replaced.get(theirs);
    const ranges = ours && old ? this.#differingRanges(write.bytes, ours, old) : [];
    if (ranges.length === 0) return [{ ...write, bytes: Buffer.from(write.bytes) }];
    return ranges.map(({ start, end }, index) => ({
      kind: "patch",
      path: write.path,
      offset: write.offset + start,
      bytes: Buffer.from(write.bytes.subarray(start, end)),
      hash: index === ranges.length - 1 ? hash : UNKNOWN_HASH,
    }));
  }

  #keepChangedPages(bytes: Uint8Array, pages: BigUint64Array, before: BigUint64Array): void {
    const changed = differingPages(pages, before);
    if (changed.length > CHANGED_PAGES_MAX) return;
    for (const page of changed) {
      setBounded(this.#keptPages, pages[page]!, Buffer.from(pageOf(bytes, page)), KEPT_PAGES_MAX);
    }
  }

  /** Returns ranges that cover all bytes in which a block differs from the copy's. */
  #differingRanges(bytes: Uint8Array, ours: BigUint64Array, theirs: BigUint64Array): Range[] {
    const ranges: Range[] = [];
    for (const page of differingPages(ours, theirs)) {
      const theirBytes = page < theirs.length ? this.#keptPages.get(theirs[page]!) : undefined;
      const inPage = differingRange(pageOf(bytes, page), theirBytes);
      const start = page * PAGE_BYTES + inPage.start;
      const end = page * PAGE_BYTES + inPage.end;
      const last = ranges.at(-1);
      if (last?.end === start) last.end = end;
      else ranges.push({ start, end });
    }
    return ranges;
  }
}

function pageOf(block: Uint8Array, page: number): Uint8Array {
  return block.subarray(page * PAGE_BYTES, (page + 1) * PAGE_BYTES);
}

function differingPages(ours: BigUint64Array, theirs: BigUint64Array): number[] {
  const pages: number[] = [];
  for (let page = 0; page < ours.length; page++) if (ours[page] !== theirs[page]) pages.push(page);
  return pages;
}

/** Returns a page without the bytes at its start and its end that the copy has. A patch needs at least one byte. */
function differingRange(ours: Uint8Array, theirs: Uint8Array | undefined): Range {
  let start = 0;
  let end = ours.length;
  if (theirs === undefined) return { start, end };
  while (start < end - 1 && ours[start] === theirs[start]) start++;
  while (start < end - 1 && ours[end - 1] === theirs[end - 1]) end--;
  return { start, end };
}
