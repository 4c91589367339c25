/** The form in which a table is sent to another node, or stored in a backup: its entries, and then its hard links. */
import { ByteReader, ByteWriter, KIB, MalformedError, periodicYield } from "../../base/mod.ts";
import { type Change, decodeChanges, encodeChanges, readAttributes, writeAttributes } from "./change.ts";
import { FileTable } from "./file_table.ts";
import { blockCount, sumOf, type TableEntry } from "./table_entry.ts";

const PIECE_BYTES = 256 * KIB;
const CHANGE_BYTES_MAX = 8 * KIB;
const ATTRIBUTES_BYTES = 14;
/** The flags of an encoded entry. */
const HAS_ATTRIBUTES = 1;
const IS_FOREIGN = 2;
/** The size of an encoded entry with a path of 50 bytes, without its hashes. */
const USUAL_ENTRY_BYTES = 94;

/** The pieces of an encoded table. They may be cut anywhere. */
export type TablePieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/** The options of `encodeTable`. */
export interface EncodingOptions {
  /** The paths to look at. They must have all hard links. @default all */
  readonly paths?: Iterable<string>;
  /** Selects among them. It must accept all hard links. @default all */
  readonly includes?: (path: string) => boolean;
  /** The size of each piece but the last. @default 256 KiB */
  readonly pieceBytes?: number;
}

/** Encodes a table, which must not change meanwhile. */
export async function* encodeTable(
  table: FileTable,
  { paths = table.entries.keys(), includes = () => true, pieceBytes = PIECE_BYTES }: EncodingOptions = {},
): AsyncGenerator<Uint8Array, void, void> {
  const step = periodicYield();
  let writer = new ByteWriter();
  for (const item of itemsOf(table, paths)) {
    const turn = step();
    if (turn !== undefined) await turn;
    if (typeof item !== "string") writer.block(encodeChanges([item]));
    else if (includes(item)) writeEntry(writer, table.entries.get(item)!);
    if (writer.length < pieceBytes) continue;
    let rest = writer.finish();
    for (; rest.length >= pieceBytes; rest = rest.subarray(pieceBytes)) yield rest.subarray(0, pieceBytes);
    writer = new ByteWriter().raw(rest);
  }
  if (writer.length > 0) yield writer.finish();
}

/** Estimates the size of `encodeTable`, without looking at the entries. */
export function estimateEncodedBytes({ entries, blocks }: FileTable): number {
  return USUAL_ENTRY_BYTES * entries.size + 8 * blocks;
}

/** Decodes the output of `encodeTable`. Throws MalformedError. */
export async function decodeTable(pieces: TablePieces): Promise<FileTable> {
  const table = new FileTable();
  const step = periodicYield();
  await using input = new PieceReader(pieces);
  while (await input.has(1)) {
    await step();
    const length = new ByteReader(await input.take(4)).uint32("an entry");
    if (length > CHANGE_BYTES_MAX) throw new MalformedError(`an entry has ${length} bytes`);
    const [change] = decodeChanges(await input.take(length));
    if (change?.kind === "hardlink") {
      table.hardLinks.add(table.file(change.path).path, table.file(change.from).path);
      continue;
    }
    const flags = (await input.take(1))[0]!;
    const attributes = flags & HAS_ATTRIBUTES
      ? readAttributes(new ByteReader(await input.take(ATTRIBUTES_BYTES)))
      : undefined;
    if (change?.kind === "file") {
      const hashes = new BigUint64Array(new Uint8Array(await input.take(8 * blockCount(change))).buffer);
      table.set({ ...change, hashes, sum: sumOf(hashes), attributes });
    } else if (change?.kind === "link") table.set({ ...change, attributes });
    else if (change?.kind === "folder") {
      table.set({ kind: "folder", path: change.path, attributes, isForeign: (flags & IS_FOREIGN) !== 0 });
    } else throw new MalformedError("a table has an entry of a wrong kind");
  }
  return table;
}

function* itemsOf(table: FileTable, paths: Iterable<string>): Generator<string | Change> {
  yield* paths;
  for (const [path, from] of table.hardLinks.pairs()) yield { kind: "hardlink", path, from };
}

function writeEntry(writer: ByteWriter, entry: TableEntry): void {
  writer.block(encodeChanges([entry]));
  writer.uint8((entry.attributes ? HAS_ATTRIBUTES : 0) | (entry.kind === "folder" && entry.isForeign ? IS_FOREIGN : 0));
  if (entry.attributes) writeAttributes(writer, entry.attributes);
  if (entry.kind === "file") writer.raw(new Uint8Array(entry.hashes.buffer, 0, 8 * blockCount(entry)));
}

/** Reads bytes across the ends of pieces, and asks for a piece only when it needs one. */
class PieceReader implements AsyncDisposable {
  readonly #pieces: AsyncGenerator<Uint8Array, void, void>;
  #rest: Uint8Array = new Uint8Array();

  constructor(pieces: TablePieces) {
    this.#pieces = (async function* () {
      yield* pieces;
    })();
  }

  /** Resolves to whether so many bytes are left. */
  async has(count: number): Promise<boolean> {
    const parts = [this.#rest];
    for (let { length } = this.#rest; length < count; length += parts.at(-1)!.length) {
      const { done, value } = await this.#pieces.next();
      if (done) break;
      parts.push(value);
    }
    if (parts.length > 1) this.#rest = Buffer.concat(parts);
    return this.#rest.length >= count;
  }

  /** Throws MalformedError at the end. */
  async take(count: number): Promise<Uint8Array> {
    if (this.#rest.length < count && !await this.has(count)) throw new MalformedError("a table ends within an entry");
    const bytes = this.#rest.subarray(0, count);
    this.#rest = this.#rest.subarray(count);
    return bytes;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pieces.return();
  }
}
