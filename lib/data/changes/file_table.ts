import { KIB, MalformedError, periodicYield } from "../../base/mod.ts";
import { systemPath } from "../../host/sys/file_events/mod.ts";
import { PagedMap, type ReadonlyPagedMap } from "../paged/mod.ts";
import { bucketOf, BUCKETS, digestOf } from "./bucket_digests.ts";
import { type Attributes, type Change, hasUtf8Names, parentOf } from "./change.ts";
import { HardLinks } from "./hard_links.ts";
import { blockCount, ENTRY_CODEC, type FileEntry, type TableEntry } from "./table_entry.ts";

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
const SQLITE_MAGIC = "SQLite format 3\0";

/** The entries that a clone may share with its table. */
const shared = new WeakSet<TableEntry>();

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
  #entries = new PagedMap(ENTRY_CODEC);
  #foreignFolders = new Set<string>();
  readonly #digests = new BigUint64Array(BUCKETS);
  #checksum = 0n;
  /** The part of the checksum that comes from entries with names that are not UTF-8. */
  #nonUtf8Checksum = 0n;
  /**
   * The entry that was changed last, which the checksums and digests lack until `#settle`. A commit changes one entry
   * four times or more, and hashing the entry each time would cost more than the changes.
   */
  #changing: TableEntry | undefined;
  #blocks = 0;
  #folders = 0;

  /** The entries by path. A folder comes before its contents. An entry need not show the table's later changes. */
  get entries(): ReadonlyPagedMap<TableEntry> {
    return this.#entries;
  }

  /** The paths of the entries with `isForeign`. */
  get foreignFolders(): ReadonlySet<string> {
    return this.#foreignFolders;
  }

  /** The folder's checksum. It covers paths, kinds and contents, but not attributes or hard links. */
  get checksum(): string {
    this.#settle();
    return this.#checksum.toString(16);
  }

  /** A hash of 8 bytes for each bucket of paths. Unlike the checksum, it covers attributes. */
  get digests(): Uint8Array {
    this.#settle();
    return new Uint8Array(this.#digests.slice().buffer);
  }

  /** The number of pages and blocks in all files. */
  get blocks(): number {
    return this.#blocks;
  }

  /** The number of entries that are folders. */
  get folders(): number {
    return this.#folders;
  }

  /** Whether the folder has this checksum. A checksum in a backup of format 1 leaves out the names that are not UTF-8. */
  matches(checksum: string | undefined): boolean {
    return checksum === this.checksum || checksum === (this.#checksum ^ this.#nonUtf8Checksum).toString(16);
  }

  /** Returns the entry of a file that gets another name. Throws MalformedError. */
  file(path: string): FileEntry {
    const entry = this.#entries.get(path);
    if (entry?.kind === "file") return entry;
    throw new MalformedError(`${JSON.stringify(path)} gets another name, but is no file`);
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
    if (before === undefined) this.#settle();
    else this.#beginChange(before);
    this.#changing = entry;
    this.#blocks += blockCount(entry) - blockCount(before);
    this.#folders += Number(entry.kind === "folder") - Number(before?.kind === "folder");
    this.#entries.set(entry.path, entry);
    if (entry.kind === "folder" && entry.isForeign) this.#foreignFolders.add(entry.path);
    else this.#foreignFolders.delete(entry.path);
  }

  /** Deletes the entry of a path, but none below it. */
  delete(path: string): void {
    const entry = this.#entries.get(path);
    if (entry !== undefined) this.#delete(entry);
  }

  /** Returns an equal table. The two share each entry until one changes it. */
  clone(): FileTable {
    this.#settle();
    const table = new FileTable();
    table.#entries = this.#entries.clone();
    for (const entry of this.#entries.valuesInHeap()) shared.add(entry);
    table.#foreignFolders = new Set(this.#foreignFolders);
    table.#checksum = this.#checksum;
    table.#nonUtf8Checksum = this.#nonUtf8Checksum;
    table.#blocks = this.#blocks;
    table.#folders = this.#folders;
    table.#digests.set(this.#digests);
    for (const [path, from] of this.hardLinks.pairs()) table.hardLinks.add(path, from);
    return table;
  }

  /** Resolves to a clone with those of the present entries that `keeps` accepts. */
  async filter(keeps: (entry: TableEntry) => boolean): Promise<FileTable> {
    const table = this.clone();
    const step = periodicYield();
    for (const entry of table.#entries.values()) {
      if (!keeps(entry)) table.#delete(entry);
      const turn = step();
      if (turn !== undefined) await turn;
    }
    return table;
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
    this.#beginChange(entry);
    for (let at = 0, index = offset / blockBytes; at < bytes.length; at += blockBytes, index++) {
      const hash = hashBlock(bytes.subarray(at, at + blockBytes), index);
      entry.sum ^= hashes[index]! ^ hash;
      hashes[index] = hash;
    }
  }

  #patch(entry: TableEntry | undefined, { path, offset, bytes, hash }: Extract<Change, { kind: "patch" }>): void {
    if (
      entry?.kind !== "file" || bytes.length === 0 ||
      bytes.length > Math.min(entry.size - offset, entry.blockBytes - offset % entry.blockBytes)
    ) {
      throw new MalformedError(`a patch of ${JSON.stringify(path)} is not within one block of a file`);
    }
    const index = Math.floor(offset / entry.blockBytes);
    this.#beginChange(entry);
    entry.sum ^= entry.hashes[index]! ^ hash;
    entry.hashes[index] = hash;
  }

  #addName({ kind, path, from }: Extract<Change, { from: string }>): void {
    const source = this.file(from);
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
    this.#beginChange(entry);
    entry.attributes = attributes;
  }

  /** Returns a path's entry, which the caller may change in place until the next change of another one. */
  #toChange(path: string): TableEntry | undefined {
    let entry = this.#entries.get(path);
    if (entry === undefined) return undefined;
    if (shared.has(entry)) entry = entry.kind === "file" ? { ...entry, hashes: entry.hashes.slice() } : { ...entry };
    this.#entries.set(path, entry);
    return entry;
  }

  #remove(entry: TableEntry): void {
    for (const below of entry.kind === "folder" ? this.#entries.values(`${entry.path}/`) : []) this.#delete(below);
    this.#delete(entry);
  }

  #delete(entry: TableEntry): void {
    this.#beginChange(entry);
    this.#changing = undefined;
    this.#blocks -= blockCount(entry);
    if (entry.kind === "folder") this.#folders--;
    this.#entries.delete(entry.path);
    this.#foreignFolders.delete(entry.path);
    this.hardLinks.delete(entry.path);
  }

  /** Takes an entry of this table out of the checksums and digests, so that it can be changed. */
  #beginChange(entry: TableEntry): void {
    if (this.#changing?.path !== entry.path) {
      this.#settle();
      this.#toggleInChecksum(entry);
    }
    this.#changing = entry;
  }

  #settle(): void {
    if (this.#changing !== undefined) this.#toggleInChecksum(this.#changing);
    this.#changing = undefined;
  }

  #toggleInChecksum(entry: TableEntry): void {
    const hash = hashEntry(entry);
    this.#checksum ^= hash;
    this.#digests[bucketOf(entry.path)]! ^= digestOf(hash, entry.attributes);
    if (!hasUtf8Names(entry)) this.#nonUtf8Checksum ^= hash;
  }

  #assertRoom(path: string, addedBlocks: number): void {
    if (this.#blocks + addedBlocks <= BLOCKS_MAX) return;
    throw new MalformedError(`with ${JSON.stringify(path)} the folder has more than ${BLOCKS_MAX} pages and blocks`);
  }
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
  let { sum } = before;
  for (let index = count; index < blockCount(before); index++) {
    sum ^= before.hashes[index]!;
    before.hashes[index] = UNKNOWN_HASH;
  }
  if (count <= before.hashes.length) return { ...change, hashes: before.hashes, sum };
  // Allocate spare capacity, since a database grows page by page.
  const hashes = new BigUint64Array(Math.ceil(count * 1.125));
  hashes.set(before.hashes);
  return { ...change, hashes, sum };
}
