import { inflateSync } from "node:zlib";
import { CellError, KIB, MIB } from "../../base/mod.ts";
import { UNPACKED_BYTES_MAX } from "./git_limits.ts";

/** A commit, tree, blob or tag. */
export interface GitObject {
  readonly type: string;
  readonly content: Buffer;
}

/** Returns a repository's object by hash, or undefined if it is missing. */
export type ObjectReader = (oid: string) => GitObject | undefined;

/** An object as a pack (gitformat-pack) has it. A delta has a `base`: the offset or the hash of the object that it changes. */
export interface PackEntry extends GitObject {
  readonly base: number | string | undefined;
  /** The offset of the next entry. */
  readonly end: number;
}

/** Reads bytes of a pack; fewer than `length` at its end. */
export type PackBytes = (offset: number, length: number) => Buffer;

const TYPES = [undefined, "commit", "tree", "blob", "tag", undefined, "offset delta", "hash delta"];
export const HASH_BYTES = 20;
/** The maximum size of an entry's header, with its type, size and base. */
const HEAD_BYTES_MAX = 64;
/** The continuation bit of a variable-length number. */
const MORE = 0x80;
/** The copy length that a delta encodes as 0. */
const LONGEST_COPY = 0x10000;

/** Unpacks objects under a shared size limit, since a megabyte of a pack can expand to a gigabyte of zeros. */
export class Unpacker {
  #roomBytes = UNPACKED_BYTES_MAX;

  /**
   * Reads the pack entry at an offset. Throws RESOURCE_EXHAUSTED at the size limit, and any kind of error for a damaged
   * pack.
   */
  entry(bytesAt: PackBytes, offset: number): PackEntry {
    const head = new Cursor(bytesAt(offset, HEAD_BYTES_MAX));
    const first = head.byte();
    const type = TYPES[(first >> 4) & 7];
    if (type === undefined) throw new Error(`the object at ${offset} has no type`);
    const size = this.#take((first & MORE ? head.size() * 16 : 0) + (first & 15));
    const base = type === "offset delta"
      ? offset - head.distance()
      : type === "hash delta"
      ? head.slice(HASH_BYTES).toString("hex")
      : undefined;
    // An entry's end is known only after inflating it. Compression never makes the data an eighth longer, so read that
    // much.
    const deflated = bytesAt(offset + head.at, size + (size >> 3) + KIB);
    const options = { info: true, maxOutputLength: size + 1, chunkSize: Math.max(64, size + 1) };
    const { buffer, engine } = inflateSync(deflated, options) as unknown as {
      buffer: Buffer;
      engine: { bytesWritten: number };
    };
    if (buffer.length !== size) throw new Error(`the object at ${offset} has a wrong size`);
    return { type, content: buffer, base, end: offset + head.at + engine.bytesWritten };
  }

  /** Applies a delta to its base object. Throws like `entry`. */
  patched({ type, content: base }: GitObject, delta: Buffer): GitObject {
    const steps = new Cursor(delta);
    if (steps.size() !== base.length) throw new Error("a delta does not fit its base");
    const content = Buffer.alloc(this.#take(steps.size()));
    let written = 0;
    while (steps.at < delta.length) {
      const step = steps.byte();
      const from = step & MORE ? steps.sparse(step & 15) : undefined;
      const part = from === undefined
        ? steps.slice(step)
        : base.subarray(from, from + (steps.sparse((step >> 4) & 7) || LONGEST_COPY));
      content.set(part, written);
      written += part.length;
    }
    if (written !== content.length) throw new Error("a delta has a wrong size");
    return { type, content };
  }

  /** Parses a loose object: its type and size, a zero, and its content. Throws like `entry`. */
  loose(deflated: Buffer): GitObject {
    const bytes = inflateSync(deflated, { maxOutputLength: this.#roomBytes + 1 });
    this.#take(bytes.length);
    return { type: bytes.toString("latin1", 0, bytes.indexOf(" ")), content: bytes.subarray(bytes.indexOf(0) + 1) };
  }

  #take(bytes: number): number {
    if ((this.#roomBytes -= bytes) >= 0) return bytes;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `the commit is over the limit of ${UNPACKED_BYTES_MAX / MIB} MiB, unpacked`,
    );
  }
}

/** Returns the header that precedes an object's content in its hash and in a loose object. */
export function objectHead({ type, content }: GitObject): Buffer {
  return Buffer.from(`${type} ${content.length}\0`);
}

/** Reads git's three kinds of numbers. Throws RangeError beyond the end. */
class Cursor {
  at = 0;

  constructor(private readonly bytes: Buffer) {}

  byte(): number {
    return this.bytes.readUInt8(this.at++);
  }

  slice(length: number): Buffer {
    return this.bytes.subarray(this.at, this.at += length);
  }

  /** Reads a size: seven bits per byte, least significant first. */
  size(): number {
    for (let value = 0, factor = 1;; factor *= MORE) {
      const byte = this.byte();
      value += (byte & ~MORE) * factor;
      if (!(byte & MORE)) return value;
    }
  }

  /**
   * Reads a delta's base offset: seven bits per byte, most significant first, adding one for each continuation byte.
   */
  distance(): number {
    for (let value = 0;; value = (value + 1) * MORE) {
      const byte = this.byte();
      value += byte & ~MORE;
      if (!(byte & MORE)) return value;
    }
  }

  /** Reads a little-endian number whose zero bytes are omitted. `present` has a bit for each byte that is stored. */
  sparse(present: number): number {
    let value = 0;
    for (let index = 0; index < 4; index++) if (present & (1 << index)) value += this.byte() * 256 ** index;
    return value;
  }
}
