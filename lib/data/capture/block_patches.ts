import { KIB, setBounded } from "../../base/mod.ts";
import { type Change, UNKNOWN_HASH } from "../changes/mod.ts";

const PAGE_BYTES = 4 * KIB;
/** The number of block versions to remember. They cover 4 GiB of files, in about 12 MiB of memory. */
const VERSIONS_MAX = 32_768;
/** A replaced version is needed only by the copies that lag, so a busy block does not push out the others. */
const REPLACED_MAX = 4096;

type Write = Extract<Change, { kind: "write" }>;

/**
 * Reduces the write of a block to the pages that a copy lacks. It keeps the hashes of pages by the hash of their block, so
 * it needs to know nothing about files or copies, and a forgotten block is only sent whole.
 */
export class BlockPatches {
  readonly #pages = new Map<bigint, BigUint64Array>();
  readonly #replaced = new Map<bigint, BigUint64Array>();

  /** Notes a block's contents, which had the hash `before` until now. */
  remember(before: bigint, hash: bigint, bytes: Uint8Array): void {
    const replaced = before === hash ? undefined : this.#pages.get(before);
    if (replaced !== undefined) {
      this.#pages.delete(before);
      setBounded(this.#replaced, before, replaced, REPLACED_MAX);
    }
    if (bytes.length <= PAGE_BYTES || this.#pages.has(hash)) return;
    const pages = new BigUint64Array(Math.ceil(bytes.length / PAGE_BYTES));
    for (let page = 0; page < pages.length; page++) {
      pages[page] = Bun.hash.xxHash3(bytes.subarray(page * PAGE_BYTES, (page + 1) * PAGE_BYTES));
    }
    setBounded(this.#pages, hash, pages, VERSIONS_MAX);
  }

  /** Returns changes with the effect of `write`, whose one block has `hash`, on a copy whose block has the hash `theirs`. */
  reduce(write: Write, hash: bigint, theirs: bigint): Change[] {
    const ours = this.#pages.get(hash);
    const old = this.#pages.get(theirs) ?? this.#replaced.get(theirs);
    const runs = ours && old ? differingRuns(ours, old) : [];
    if (runs.length === 0) return [{ ...write, bytes: Buffer.from(write.bytes) }];
    return runs.map(([first, end], index) => ({
      kind: "patch",
      path: write.path,
      offset: write.offset + first * PAGE_BYTES,
      bytes: Buffer.from(write.bytes.subarray(first * PAGE_BYTES, end * PAGE_BYTES)),
      hash: index === runs.length - 1 ? hash : UNKNOWN_HASH,
    }));
  }
}

function differingRuns(ours: BigUint64Array, theirs: BigUint64Array): [first: number, end: number][] {
  const runs: [number, number][] = [];
  for (let page = 0; page < ours.length; page++) {
    if (ours[page] === theirs[page]) continue;
    const last = runs.at(-1);
    if (last?.[1] === page) last[1]++;
    else runs.push([page, page + 1]);
  }
  return runs;
}
