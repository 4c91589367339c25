import { ByteReader, ByteWriter, KIB, MalformedError } from "../../base/mod.ts";
import { type Change, decodeChanges, encodeChanges } from "./change.ts";

/**
 * The block size of files that are not databases. It exceeds every page size, so the block size shows whether a file is
 * a database.
 */
export const PLAIN_BLOCK_BYTES = 128 * KIB;
/**
 * The maximum number of blocks in a table. That covers 128 GiB of databases with the usual page size, in 256 MiB of
 * memory.
 */
export const BLOCKS_MAX = 2 ** 25;
const PIECE_BYTES = 256 * KIB;
const SQLITE_MAGIC = "SQLite format 3\0";

/** A file, and a hash of each of its blocks. */
export interface FileEntry extends Extract<Change, { kind: "file" }> {
  /** The hash of each block, or 0 for a block that was not written. The array may be longer than the file needs. */
  readonly hashes: BigUint64Array;
  /** The XOR of all `hashes`. */
  sum: bigint;
}

/** A table's entry for one path. */
export type TableEntry = FileEntry | Extract<Change, { kind: "link" }> | {
  readonly kind: "folder";
  readonly path: string;
};

/**
 * Returns a file's block size from its first 18 bytes: the page size for a SQLite database, and otherwise
 * `PLAIN_BLOCK_BYTES`.
 */
export function blockBytesOf(head: Uint8Array): number {
  if (head.length < 18 || String.fromCharCode(...head.subarray(0, 16)) !== SQLITE_MAGIC) return PLAIN_BLOCK_BYTES;
  const pageBytes = head[16]! << 8 | head[17]! << 16;
  return pageBytes >= 512 && 64 * KIB % pageBytes === 0 ? pageBytes : PLAIN_BLOCK_BYTES;
}

/** Hashes a block, with its index as the seed. */
export function hashBlock(bytes: Uint8Array, index: number): bigint {
  return Bun.hash.xxHash3(bytes, BigInt(index));
}

/**
 * Describes a folder's contents by block hashes, which take 2 MiB for each GiB of databases. Equal folders have equal
 * checksums, whatever their history.
 */
export class FileTable {
  readonly #entries = new Map<string, TableEntry>();
  #checksum = 0n;
  #blocks = 0;

  /** Decodes the output of `encode`. Throws MalformedError. */
  static decode(pieces: readonly Uint8Array[]): FileTable {
    const [table, reader] = [new FileTable(), new ByteReader(Buffer.concat(pieces))];
    while (reader.left > 0) {
      const [change] = decodeChanges(reader.block(8 * KIB, "an entry"));
      if (change?.kind === "file") {
        const hashes = new BigUint64Array(new Uint8Array(reader.view(8 * blockCount(change), "hashes")).buffer);
        table.set({ ...change, hashes, sum: hashes.reduce((sum, hash) => sum ^ hash, 0n) });
      } else if (change !== undefined) table.apply(change);
    }
    return table;
  }

  /** The entries by path. A folder comes before its contents. */
  get entries(): ReadonlyMap<string, TableEntry> {
    return this.#entries;
  }

  /** The folder's checksum. It covers paths, kinds and contents, but not modes or times. */
  get checksum(): string {
    return this.#checksum.toString(16);
  }

  /** Applies a change. Throws MalformedError if it does not fit the table. */
  apply(change: Change): void {
    const { path } = change;
    const before = this.#entries.get(path);
    if (change.kind === "write") return this.#write(before, change);
    if (before !== undefined && before.kind !== change.kind) this.#remove(before);
    if (this.#blocks - blockCount(this.#entries.get(path)) + blockCount(change) > BLOCKS_MAX) {
      throw new MalformedError(`with ${JSON.stringify(path)} the folder has more than ${BLOCKS_MAX} pages and blocks`);
    }
    if (change.kind === "file") this.set(resized(before, change));
    else if (change.kind === "link") this.set(change);
    else if (change.kind === "folder") this.set({ kind: "folder", path });
  }

  /** Adds or replaces an entry without copying it. If two tables share an entry, a write to one corrupts the other. */
  set(entry: TableEntry): void {
    const before = this.#entries.get(entry.path);
    this.#checksum ^= (before === undefined ? 0n : hashEntry(before)) ^ hashEntry(entry);
    this.#blocks += blockCount(entry) - blockCount(before);
    this.#entries.set(entry.path, entry);
  }

  clone(): FileTable {
    const table = new FileTable();
    for (const entry of this.#entries.values()) {
      table.set(entry.kind === "file" ? { ...entry, hashes: entry.hashes.slice() } : entry);
    }
    return table;
  }

  /** Encodes the table in pieces of at most 256 KiB. */
  encode(): Uint8Array[] {
    const writer = new ByteWriter();
    for (const entry of this.#entries.values()) {
      writer.block(encodeChanges([entry]));
      if (entry.kind === "file") writer.raw(new Uint8Array(entry.hashes.buffer, 0, 8 * blockCount(entry)));
    }
    const bytes = writer.finish();
    return Array.from(
      { length: Math.ceil(bytes.length / PIECE_BYTES) },
      (_, index) => bytes.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES),
    );
  }

  #write(entry: TableEntry | undefined, { path, offset, bytes }: Extract<Change, { kind: "write" }>): void {
    const end = offset + bytes.length;
    if (
      entry?.kind !== "file" || offset % entry.blockBytes !== 0 || end > entry.size ||
      (end < entry.size && end % entry.blockBytes !== 0)
    ) {
      throw new MalformedError(`a write to ${JSON.stringify(path)} has no whole blocks of a file`);
    }
    const { hashes, blockBytes } = entry;
    this.#checksum ^= hashEntry(entry);
    for (let at = 0, index = offset / blockBytes; at < bytes.length; at += blockBytes, index++) {
      const hash = hashBlock(bytes.subarray(at, at + blockBytes), index);
      entry.sum ^= hashes[index]! ^ hash;
      hashes[index] = hash;
    }
    this.#checksum ^= hashEntry(entry);
  }

  #remove(top: TableEntry): void {
    const prefix = `${top.path}/`;
    const below = top.kind === "folder" ? this.#entries.values().filter(({ path }) => path.startsWith(prefix)) : [];
    for (const entry of [top, ...below]) {
      this.#checksum ^= hashEntry(entry);
      this.#blocks -= blockCount(entry);
      this.#entries.delete(entry.path);
    }
  }
}

function blockCount(entry: Change | undefined): number {
  return entry?.kind === "file" ? Math.ceil(entry.size / entry.blockBytes) : 0;
}

function hashEntry(entry: TableEntry): bigint {
  const content = entry.kind === "file" ? `${entry.size} ${entry.sum}` : entry.kind === "link" ? entry.target : "";
  return Bun.hash.xxHash3(`${entry.path}\0${entry.kind}\0${content}`);
}

function resized(before: TableEntry | undefined, change: Extract<Change, { kind: "file" }>): FileEntry {
  const count = blockCount(change);

  if (before?.kind !== "file" || before.blockBytes !== change.blockBytes) {
    return { ...change, hashes: new BigUint64Array(count), sum: 0n };
  }
  const cut = before.hashes.subarray(count, blockCount(before));
  const sum = cut.reduce((rest, hash) => rest ^ hash, before.sum);
  cut.fill(0n);
  if (count <= before.hashes.length) return { ...change, hashes: before.hashes, sum };
  // Allocate spare capacity, since a database grows page by page.
  const hashes = new BigUint64Array(Math.ceil(count * 1.125));
  hashes.set(before.hashes);
  return { ...change, hashes, sum };
}
