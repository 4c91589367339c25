import { isUtf8 } from "node:buffer";
import { CellError, KIB } from "../../base/mod.ts";
import {
  type Bencode,
  type Binary,
  decodeBencode,
  encodeBencode,
  type Id,
  ID_BYTES,
  toBinary,
  toBytes,
  VALUE_BYTES_MAX,
} from "../core/mod.ts";
import { CRYPTOGRAPHY, utf8Of } from "../network/mod.ts";
import type { Value } from "../role_api.ts";

/** The maximum size of a value. Each chunk costs a lookup and 20 puts every hour. */
export const LARGE_VALUE_BYTES_MAX = 256 * KIB;
/** The size of a chunk. With the bencoding prefix "996:", it fills an item. */
export const CHUNK_BYTES = 996;
/** The maximum number of chunk hashes in an index item, beside its other fields. */
const INDEX_HASHES_MAX = 44;
/** The maximum depth of the chunk tree. The hashes of the largest value fill 6 chunks, so two levels are enough. */
const LEVELS_MAX = 2;
const CHUNKS_MAX = Math.ceil(LARGE_VALUE_BYTES_MAX / CHUNK_BYTES);

/** The value that replaces a removed value, since nothing can be deleted from other people's nodes. */
export const TOMBSTONE: Binary = encodeBencode(new Map([["cell", "gone"]]));

/** The bencoded DHT items that together store one value. */
export interface ValueItems {
  /** The item that readers look up: the value itself, or an index of its chunks. */
  readonly root: Binary;
  /** Immutable items that the root leads to. */
  readonly chunks: readonly Binary[];
}

/**
 * Encodes a value as items. Text, and bytes that are not valid UTF-8, become a plain bencoded string, as other programs
 * expect. Other bytes, and an index of chunks, become a tagged dictionary. Throws INVALID_ARGUMENT if the value is too
 * long.
 */
export function encodeValue(value: Value, isSingle: boolean): ValueItems {
  const isText = typeof value === "string";
  const bytes = isText ? utf8Of(value) : toBinary(value);
  const whole = encodeBencode(isText || !isUtf8(value) ? bytes : new Map([["cell", "bytes"], ["bytes", bytes]]));
  if (whole.length <= VALUE_BYTES_MAX) return { root: whole, chunks: [] };
  if (isSingle || bytes.length > LARGE_VALUE_BYTES_MAX) {
    const limit = isSingle
      ? `one item holds ${CHUNK_BYTES} bytes of text, or a few less of other bytes, and this has ${bytes.length}`
      : `expected at most ${LARGE_VALUE_BYTES_MAX} bytes, found ${bytes.length}`;
    throw new CellError("INVALID_ARGUMENT", `storing a value: ${limit}`);
  }
  const chunks: Binary[] = [];
  let hashes = bytes;
  let levels = 0;
  do {
    const level = pieces(hashes, CHUNK_BYTES).map(encodeBencode);
    chunks.push(...level);
    hashes = level.map(CRYPTOGRAPHY.sha1).join("");
    levels++;
  } while (hashes.length > INDEX_HASHES_MAX * ID_BYTES);
  const index = { cell: "chunks", hashes, levels, sha256: sha256(bytes), text: Number(isText) };
  return { root: encodeBencode(new Map(Object.entries(index))), chunks: [...new Set(chunks)] };
}

/** Gets immutable items, bencoded, in the order of their hashes. */
export type FetchChunks = (hashes: readonly Id[]) => Promise<(Binary | undefined)[]>;

/** Reads a root and its chunks; undefined for a tombstone. Throws DATA_LOSS if chunks are missing or do not fit. */
export async function decodeValue(root: Binary, fetch: FetchChunks): Promise<Value | undefined> {
  if (root === TOMBSTONE) return undefined;
  const decoded = decodeBencode(root);
  if (typeof decoded === "string") return textOrBytes(toBytes(decoded));
  const fields: ReadonlyMap<Binary, Bencode> = decoded instanceof Map ? decoded : new Map();
  const { cell, bytes, hashes, levels, sha256: digest, text } = Object.fromEntries(fields);
  if (cell === "bytes" && typeof bytes === "string") return toBytes(bytes);
  if (cell !== "chunks" || typeof hashes !== "string" || typeof levels !== "number") return toBytes(root);
  let joined = hashes;
  for (let level = 0; level < Math.min(levels, LEVELS_MAX); level++) joined = await fetchLevel(joined, fetch);
  // Verify with SHA-256 too: with a SHA-1 collision, an author could show different readers different values.
  if (sha256(joined) !== digest) throw damaged("its chunks do not match its index");
  return text === 1 ? textOrBytes(toBytes(joined)) : toBytes(joined);
}

async function fetchLevel(hashes: Binary, fetch: FetchChunks): Promise<Binary> {
  const wanted = pieces(hashes, ID_BYTES);
  if (hashes.length % ID_BYTES !== 0 || wanted.length > CHUNKS_MAX) throw damaged("its index is malformed");
  const chunks = (await fetch(wanted)).map((chunk) => chunk === undefined ? undefined : decodeBencode(chunk));
  const missing = chunks.filter((chunk) => typeof chunk !== "string").length;
  if (missing > 0) {
    throw damaged(`${missing} of ${chunks.length} chunks were not found. Its author has to put it again.`);
  }
  return chunks.join("");
}

/** Splits `bytes` into pieces of `byteCount` bytes. The last piece may be shorter. */
export function pieces(bytes: Binary, byteCount: number): Binary[] {
  const count = Math.ceil(bytes.length / byteCount);
  return Array.from({ length: count }, (_, at) => bytes.slice(at * byteCount, (at + 1) * byteCount));
}

function textOrBytes(bytes: Uint8Array): Value {
  return isUtf8(bytes) ? new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes) : bytes;
}

function sha256(bytes: Binary): Binary {
  return toBinary(Bun.SHA256.hash(toBytes(bytes)) as Uint8Array);
}

function damaged(why: string): CellError {
  return new CellError("DATA_LOSS", `reading a value in chunks: ${why}`);
}
