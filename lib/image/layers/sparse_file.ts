/**
 * The four formats of sparse files: https://www.gnu.org/software/tar/manual/html_node/Sparse-Formats.html
 * The parser recognizes such an entry, but passes on neither its map nor its real name.
 */
import { Header } from "tar/core/raw";
import { type CellError, MIB, sum } from "../../base/mod.ts";
import { invalidImage } from "../format/mod.ts";
import { BLOCK_BYTES, padded } from "./read_tar.ts";

/** The fields of the old GNU format: in the entry's header, and in each extension block after it. */
const OLD = { mapAt: 386, mapEnd: 482, sizeAt: 483, extensionEnd: 504, numberBytes: 12 };
/** The maximum size of a map in the body. Go's reader, which Docker uses, has the same. */
const MAP_BYTES_MAX = 1 * MIB;
const NEWLINE = 0x0a;

interface Layout {
  readonly path?: string | undefined;
  readonly size: number;
  /** The offset and the length of each stored part, in turn. Undefined if the body begins with them. */
  readonly map: readonly number[] | undefined;
}

/** Places the body of a sparse entry in its file. Throws INVALID_ARGUMENT if the map fits neither of them. */
export class SparseFile {
  /** The file's name, if the entry has a substitute. */
  readonly path: string | undefined;
  /** The file's size with its holes. */
  readonly size: number;
  /** The parts that are still to come, the last one first. */
  #parts: { offset: number; length: number }[] | undefined;
  readonly #inBody = { bytes: 0, line: "", numbers: [] as number[] };

  /** `headers` has all blocks between the previous entry and this one's body. */
  constructor(headers: Buffer, private readonly bodyBytes: number) {
    const { path, size, map } = readLayout(headers);
    this.path = path;
    this.size = size;
    if (map !== undefined) this.#setMap(map);
    else if (bodyBytes === 0) throw invalidMap();
  }

  /** Splits the next bytes of the body, and yields each piece with its offset in the file. */
  *place(bytes: Uint8Array): Generator<[Uint8Array, number], void, void> {
    let at = 0;
    while (this.#parts === undefined && at < bytes.length) this.#readMap(bytes[at++]!);
    while (at < bytes.length) {
      const part = this.#parts!.at(-1)!;
      const piece = bytes.subarray(at, at + part.length);
      yield [piece, part.offset];
      at += piece.length;
      part.offset += piece.length;
      if ((part.length -= piece.length) === 0) this.#parts!.pop();
    }
  }

  /** In format 1.0 the body begins with the number of parts and the map, one number a line, padded to whole blocks. */
  #readMap(byte: number): void {
    const read = this.#inBody;
    const isComplete = (): boolean => read.numbers.length > 2 * (read.numbers[0] ?? 0);
    if (byte === NEWLINE && !isComplete()) read.numbers.push(decimal(read.line));
    read.line = byte === NEWLINE ? "" : read.line + String.fromCharCode(byte);
    if (++read.bytes % BLOCK_BYTES === 0 && isComplete()) this.#setMap(read.numbers.slice(1));
    else if (read.bytes === Math.min(this.bodyBytes, MAP_BYTES_MAX)) throw invalidMap();
  }

  #setMap(map: readonly number[]): void {
    const parts = [];
    for (let at = 0, end = 0; at < map.length; at += 2) {
      const offset = map[at]!;
      const length = map[at + 1];
      if (length === undefined || offset < end || (end = offset + length) > this.size) throw invalidMap();
      parts.push({ offset, length });
    }
    if (this.#inBody.bytes + sum(parts.map(({ length }) => length)) !== this.bodyBytes) throw invalidMap();
    this.#parts = parts.reverse();
  }
}

function readLayout(headers: Buffer): Layout {
  let extended = headers.subarray(0, 0);
  for (let at = 0; at < headers.length;) {
    const { type, size = 0 } = new Header(headers, at);
    if (type === "SparseFile") return oldLayout(headers.subarray(at));
    if (type === "ExtendedHeader") extended = headers.subarray(at + BLOCK_BYTES, at + BLOCK_BYTES + size);
    at += BLOCK_BYTES + padded(size);
  }
  return paxLayout([...sparseRecords(extended)]);
}

function oldLayout(blocks: Buffer): Layout {
  const numberAt = (at: number): number => headerNumber(blocks.subarray(at, at + OLD.numberBytes));
  const map = [];
  for (let block = 0; block < blocks.length; block += BLOCK_BYTES) {
    const [start, end] = block === 0 ? [OLD.mapAt, OLD.mapEnd] : [block, block + OLD.extensionEnd];
    for (let at = start; at < end && blocks[at] !== 0; at += OLD.numberBytes) map.push(numberAt(at));
  }
  return { size: numberAt(OLD.sizeAt), map };
}

function paxLayout(records: readonly [string, string][]): Layout {
  const { name, realsize, size = realsize, major = "0", map } = Object.fromEntries(records);
  if (major !== "0" && major !== "1") throw invalidMap();
  // Format 0.1 has the map in one record. Format 0.0 repeats two records for each part.
  const texts = map ? map.split(",") : records.flatMap(([key, text]) => /^(offset|numbytes)$/.test(key) ? [text] : []);
  return { path: name, size: decimal(size), map: major === "1" ? undefined : texts.map(decimal) };
}

/** Yields the keys and values of the records "LENGTH GNU.sparse.KEY=VALUE\n". */
function* sparseRecords(extended: Buffer): Generator<[string, string], void, void> {
  for (let at = 0, length; (length = parseInt(extended.toString("latin1", at, at + 20), 10)) > 0; at += length) {
    const found = /^\d+ GNU\.sparse\.(\w+)=([^\0]*)\n$/.exec(extended.toString("utf8", at, at + length));
    if (found !== null) yield [found[1]!, found[2]!];
  }
}

/** A header has octal digits, or binary after the byte 0x80. */
function headerNumber(field: Buffer): number {
  const number = field[0] === 0x80 ? parseInt(field.toString("hex", 1), 16) : parseInt(field.toString("latin1"), 8);
  if (number >= 0) return number;
  throw invalidMap();
}

function decimal(text: string | undefined): number {
  if (/^\d{1,20}$/.test(text ?? "")) return Number(text);
  throw invalidMap();
}

function invalidMap(): CellError {
  return invalidImage("the map of the sparse file is malformed, or larger than 1 MiB");
}
