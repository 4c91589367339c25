import { ByteReader, ByteWriter, KIB, MalformedError } from "../../base/mod.ts";
import { systemPath } from "../../host/sys/file_events/mod.ts";
import { bucketOf, BUCKETS, digestOf } from "./bucket_digests.ts";
import {
  type Attributes,
  type Change,
  decodeChanges,
  encodeChanges,
  hasUtf8Names,
  parentOf,
  readAttributes,
  writeAttributes,
} from "./change.ts";
import { HardLinks } from "./hard_links.ts";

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
/** The flags of an encoded entry. */
const HAS_ATTRIBUTES = 1;
const IS_FOREIGN = 2;
const SQLITE_MAGIC = "SQLite format 3\0";

interface WithAttributes {
  /** Undefined from any other change of the entry, or of an entry in it, until the next "attributes" change. */
  attributes?: Attributes | undefined;
}

/** A file, and a hash of each of its blocks. */
export interface FileEntry extends Extract<Change, { kind: "file" }>, WithAttributes {
  mode: number;
  /** The hash of each block, or 0 for a block that was not written. The array may be longer than the file needs. */
  readonly hashes: BigUint64Array;
  /** The XOR of all `hashes`. */
  sum: bigint;
}

interface FolderEntry extends WithAttributes {
  readonly kind: "folder";
  readonly path: string;
  /** See `foreign_folders.ts`. */
  readonly isForeign?: boolean;
}

/** A table's entry for one path. */
export type TableEntry = FileEntry | FolderEntry | Extract<Change, { kind: "link" }> & WithAttributes;

/**
 * Returns a file's block size from its first 18 bytes: the page size for a SQLite database, and otherwise
 * `PLAIN_BLOCK_BYTES`.
 */
export function blockBytesOf(head: Uint8Array): number {
  if (head.length < 18 || String.fromCharCode(...head.subarray(0, 16)) !== SQLITE_MAGIC) return PLAIN_BLOCK_BYTES;
  const pageBytes = head[16]! << 8 | head[17]! << 16;
  return pageBytes >= 512 && 64 * KIB % pageBytes === 0 ? pageBytes : PLAIN_BLOCK_BYTES;
}

/** The hash of a block that has not been read yet. */
export const UNKNOWN_HASH = 0n;

/** Hashes a block, with its index as the seed. */
export function hashBlock(bytes: Uint8Array, index: number): bigint {
  return Bun.hash.xxHash3(bytes, BigInt(index));
}

/**
 * Describes a folder's contents by block hashes, which take 2 MiB for each GiB of databases. Equal folders have equal
 * checksums, whatever their history.
 */
export class FileTable {
  readonly hardLinks: HardLinks = new HardLinks();
  #entries = new Map<string, TableEntry>();
  /** The paths whose entries no clone shares. Undefined while the table has no clone, and is none. */
  #unshared: Set<string> | undefined;
  readonly #digests = new BigUint64Array(BUCKETS);
  /** The paths in each folder. The index is built at its first use. */
  #children: Map<string, Set<string>> | undefined;
  #checksum = 0n;
  /** The part of the checksum that comes from entries with names that are not UTF-8. */
  #nonUtf8Checksum = 0n;
  #blocks = 0;

  /** Decodes the output of `encode`. Throws MalformedError. */
  static decode(pieces: readonly Uint8Array[]): FileTable {
    const table = new FileTable();
    const reader = new ByteReader(Buffer.concat(pieces));
    while (reader.left > 0) {
      const [change] = decodeChanges(reader.block(8 * KIB, "an entry"));
      if (change?.kind === "hardlink") {
        table.hardLinks.add(table.#file(change.path).path, table.#file(change.from).path);
        continue;
      }
      const flags = reader.uint8("flags");
      const attributes = flags & HAS_ATTRIBUTES ? readAttributes(reader) : undefined;
      if (change?.kind === "file") {
        const hashes = new BigUint64Array(new Uint8Array(reader.view(8 * blockCount(change), "hashes")).buffer);
        table.set({ ...change, hashes, sum: hashes.reduce((sum, hash) => sum ^ hash, 0n), attributes });
      } else if (change?.kind === "link") table.set({ ...change, attributes });
      else if (change?.kind === "folder") {
        table.set({ kind: "folder", path: change.path, attributes, isForeign: (flags & IS_FOREIGN) !== 0 });
      } else throw new MalformedError("a table has an entry of a wrong kind");
    }
    return table;
  }

  /** The entries by path. A folder comes before its contents. */
  get entries(): ReadonlyMap<string, TableEntry> {
    return this.#entries;
  }

  /** The folder's checksum. It covers paths, kinds and contents, but not attributes or hard links. */
  get checksum(): string {
    return this.#checksum.toString(16);
  }

  /** A hash of 8 bytes for each bucket of paths. Unlike the checksum, it covers attributes. */
  get digests(): Uint8Array {
    return new Uint8Array(this.#digests.slice().buffer);
  }

  /** The number of pages and blocks in all files. */
  get blocks(): number {
    return this.#blocks;
  }

  /** Whether the folder has this checksum. A checksum in a backup of format 1 leaves out the names that are not UTF-8. */
  matches(checksum: string | undefined): boolean {
    return checksum === this.checksum || checksum === (this.#checksum ^ this.#nonUtf8Checksum).toString(16);
  }

  /** Lists the paths directly in a folder. */
  childrenOf(folder: string): string[] {
    if (this.#children === undefined) {
      this.#children = new Map();
      for (const path of this.#entries.keys()) this.#index(path);
    }
    return [...this.#children.get(folder) ?? []];
  }

  /** Applies a change. Throws MalformedError if it does not fit the table. */
  apply(change: Change): void {
    const { path } = change;
    const before = this.#toChange(path);
    if (change.kind === "write") return this.#write(before, change);
    if (change.kind === "patch") return this.#patch(before, change);
    if (change.kind === "attributes") return this.#setAttributes(path, change.attributes);
    if (before !== undefined && before.kind !== change.kind) this.#remove(before);
    this.hardLinks.delete(path);
    this.#forgetAttributes(parentOf(path));
    if ("from" in change) return this.#addName(change);
    this.#assertRoom(path, blockCount(change) - blockCount(this.#entries.get(path)));
    if (change.kind === "file") this.set(resized(before, change));
    else if (change.kind === "link") this.set({ ...change });
    else if (change.kind === "folder") this.set({ kind: "folder", path });
  }

  /** Adds or replaces an entry without copying it. If two tables share an entry, a change of one corrupts the other. */
  set(entry: TableEntry): void {
    const before = this.#entries.get(entry.path);
    if (before === undefined) this.#index(entry.path);
    else this.#toggleInChecksum(before);
    this.#toggleInChecksum(entry);
    this.#blocks += blockCount(entry) - blockCount(before);
    this.#entries.set(entry.path, entry);
    this.#unshared?.add(entry.path);
  }

  /** Returns a table of the entries that `keeps` accepts. The two tables share each entry until one changes it. */
  clone(keeps?: (entry: TableEntry) => boolean): FileTable {
    const table = new FileTable();
    table.#entries = new Map(this.#entries);
    table.#unshared = new Set();
    this.#unshared = new Set();
    table.#checksum = this.#checksum;
    table.#nonUtf8Checksum = this.#nonUtf8Checksum;
    table.#blocks = this.#blocks;
    table.#digests.set(this.#digests);
    for (const [path, from] of this.hardLinks.pairs()) table.hardLinks.add(path, from);
    if (keeps === undefined) return table;
    for (const entry of this.#entries.values()) if (!keeps(entry)) table.#delete(entry);
    return table;
  }

  /** Encodes the table in pieces of at most 256 KiB. `includes` must accept all hard links. */
  encode(includes: (path: string) => boolean = () => true): Uint8Array[] {
    const writer = new ByteWriter();
    for (const entry of this.#entries.values()) {
      if (!includes(entry.path)) continue;
      writer.block(encodeChanges([entry]));
      writer.uint8(
        (entry.attributes ? HAS_ATTRIBUTES : 0) | (entry.kind === "folder" && entry.isForeign ? IS_FOREIGN : 0),
      );
      if (entry.attributes) writeAttributes(writer, entry.attributes);
      if (entry.kind === "file") writer.raw(new Uint8Array(entry.hashes.buffer, 0, 8 * blockCount(entry)));
    }
    for (const [path, from] of this.hardLinks.pairs()) {
      writer.block(encodeChanges([{ kind: "hardlink", path, from }]));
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
    this.#toggleInChecksum(entry);
    for (let at = 0, index = offset / blockBytes; at < bytes.length; at += blockBytes, index++) {
      const hash = hashBlock(bytes.subarray(at, at + blockBytes), index);
      entry.sum ^= hashes[index]! ^ hash;
      hashes[index] = hash;
    }
    this.#toggleInChecksum(entry);
  }

  #patch(entry: TableEntry | undefined, { path, offset, bytes, hash }: Extract<Change, { kind: "patch" }>): void {
    if (
      entry?.kind !== "file" || bytes.length === 0 ||
      bytes.length > Math.min(entry.size - offset, entry.blockBytes - offset % entry.blockBytes)
    ) {
      throw new MalformedError(`a patch of ${JSON.stringify(path)} is not within one block of a file`);
    }
    const index = Math.floor(offset / entry.blockBytes);
    this.#toggleInChecksum(entry);
    entry.sum ^= entry.hashes[index]! ^ hash;
    entry.hashes[index] = hash;
    this.#toggleInChecksum(entry);
  }

  #addName({ kind, path, from }: Extract<Change, { from: string }>): void {
    const source = this.#file(from);
    if (kind === "hardlink") this.#assertRoom(path, blockCount(source));
    this.set({ ...source, path, hashes: source.hashes.slice() });
    this.hardLinks.add(path, from);
    if (kind === "rename") this.apply({ kind: "remove", path: from });
  }

  #setAttributes(path: string, attributes: Attributes): void {
    for (const name of [path, ...this.hardLinks.namesOf(path)]) {
      const entry = this.#toChange(name);
      if (entry === undefined) throw new MalformedError(`${JSON.stringify(name)} has attributes, but does not exist`);
      this.#replaceAttributes(entry, attributes);
      if (entry.kind === "file") entry.mode = attributes.mode & 0o777;
    }
  }

  #forgetAttributes(path: string): void {
    if (this.#entries.get(path)?.attributes !== undefined) this.#replaceAttributes(this.#toChange(path)!, undefined);
  }

  #replaceAttributes(entry: TableEntry, attributes: Attributes | undefined): void {
    const hash = hashEntry(entry);
    this.#digests[bucketOf(entry.path)]! ^= digestOf(hash, entry.attributes) ^ digestOf(hash, attributes);
    entry.attributes = attributes;
  }

  /** Returns a path's entry, after copying it if a clone may share it. */
  #toChange(path: string): TableEntry | undefined {
    const entry = this.#entries.get(path);
    if (entry === undefined || this.#unshared === undefined || this.#unshared.has(path)) return entry;
    const copy = entry.kind === "file" ? { ...entry, hashes: entry.hashes.slice() } : { ...entry };
    this.#entries.set(path, copy);
    this.#unshared.add(path);
    return copy;
  }

  #remove(entry: TableEntry): void {
    const { kind, path } = entry;
    for (const child of kind === "folder" ? this.childrenOf(path) : []) this.#remove(this.#entries.get(child)!);
    this.#delete(entry);
  }

  #delete(entry: TableEntry): void {
    const { path } = entry;
    this.#unshared?.delete(path);
    this.#toggleInChecksum(entry);
    this.#blocks -= blockCount(entry);
    this.#entries.delete(path);
    this.hardLinks.delete(path);
    this.#children?.delete(path);
    this.#children?.get(parentOf(path))?.delete(path);
  }

  #index(path: string): void {
    this.#children?.set(parentOf(path), (this.#children.get(parentOf(path)) ?? new Set<string>()).add(path));
  }

  #toggleInChecksum(entry: TableEntry): void {
    const hash = hashEntry(entry);
    this.#checksum ^= hash;
    this.#digests[bucketOf(entry.path)]! ^= digestOf(hash, entry.attributes);
    if (!hasUtf8Names(entry)) this.#nonUtf8Checksum ^= hash;
  }

  #file(path: string): FileEntry {
    const entry = this.#entries.get(path);
    if (entry?.kind === "file") return entry;
    throw new MalformedError(`${JSON.stringify(path)} gets another name, but is no file`);
  }

  #assertRoom(path: string, addedBlocks: number): void {
    if (this.#blocks + addedBlocks <= BLOCKS_MAX) return;
    throw new MalformedError(`with ${JSON.stringify(path)} the folder has more than ${BLOCKS_MAX} pages and blocks`);
  }
}

function blockCount(entry: Change | undefined): number {
  return entry?.kind === "file" ? Math.ceil(entry.size / entry.blockBytes) : 0;
}

function hashEntry(entry: TableEntry): bigint {
  const content = entry.kind === "file" ? `${entry.size} ${entry.sum}` : entry.kind === "link" ? entry.target : "";
  return Bun.hash.xxHash3(systemPath(`${entry.path}\0${entry.kind}\0${content}`));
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
