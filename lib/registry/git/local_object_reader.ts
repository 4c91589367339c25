import { existsSync, openSync, readdirSync, readFileSync, readSync } from "node:fs";
import { join } from "node:path";
import { type GitObject, HASH_BYTES, type ObjectReader, type PackBytes, Unpacker } from "./pack_entry.ts";
import { ownedFile } from "../../host/sys/mod.ts";

/**
 * The offsets in a version 2 pack index. It has a header, a fan-out table of cumulative counts by first byte, and then
 * the sorted hashes.
 */
const COUNTS_AT = 8;
const HASHES_AT = COUNTS_AT + 256 * 4;
/** The bit that marks an offset as an index into the table of large offsets. */
const IS_LARGE = 0x8000_0000;
/** The maximum length of a delta chain, as in git. */
const DELTAS_MAX = 4095;

/** Returns a reader that loads objects on demand from a repository on this machine. */
export function localObjectReader(gitdir: string): ObjectReader {
  const folder = join(gitdir, "objects");
  const unpacker = new Unpacker();
  const indexes = new Map<string, Buffer>();
  const unpacked = new Map<string, GitObject>();

  function inPack(pack: string, offset: number, depth: number): GitObject | undefined {
    const key = `${offset} ${pack}`;
    if (unpacked.has(key) || depth > DELTAS_MAX) return unpacked.get(key);
    const entry = unpacker.entry(bytesOf(pack), offset);
    const baseAt = typeof entry.base === "string" ? offsetIn(indexes.get(pack)!, entry.base) : entry.base;
    const base = baseAt === undefined ? undefined : inPack(pack, baseAt, depth + 1);
    const object = entry.base === undefined ? entry : base && unpacker.patched(base, entry.content);
    if (object !== undefined) unpacked.set(key, object);
    return object;
  }

  function packed(oid: string): GitObject | undefined {
    for (const [pack, index] of indexes) {
      const offset = offsetIn(index, oid);
      if (offset !== undefined) return inPack(pack, offset, 0);
    }
    return undefined;
  }

  return (oid) => {
    const known = packed(oid);
    if (known !== undefined) return known;
    const loose = join(folder, oid.slice(0, 2), oid.slice(2));
    if (existsSync(loose)) return unpacker.loose(readFileSync(loose));
    // `git gc` may have moved the object into a new pack meanwhile.
    const packs = join(folder, "pack");
    for (const name of existsSync(packs) ? readdirSync(packs).filter((name) => name.endsWith(".idx")) : []) {
      indexes.set(join(packs, name.replace(/idx$/, "pack")), readFileSync(join(packs, name)));
    }
    return packed(oid);
  };
}

function bytesOf(pack: string): PackBytes {
  return (offset, length) => {
    using file = ownedFile(openSync(pack, "r"));
    const bytes = Buffer.allocUnsafe(length);
    return bytes.subarray(0, readSync(file.fd, bytes, 0, length, offset));
  };
}

/** Looks an object up in the index of a pack. */
function offsetIn(index: Buffer, oid: string): number | undefined {
  const hash = Buffer.from(oid, "hex");
  const countUpTo = (byte: number): number => byte < 0 ? 0 : index.readUInt32BE(COUNTS_AT + byte * 4);
  const count = countUpTo(255);
  // The hashes are followed by a checksum and an offset for each, and then by the large offsets.
  const offsetsAt = HASHES_AT + count * (HASH_BYTES + 4);
  for (let low = countUpTo(hash[0]! - 1), high = countUpTo(hash[0]!); low < high;) {
    const middle = (low + high) >>> 1;
    const at = HASHES_AT + middle * HASH_BYTES;
    const order = hash.compare(index, at, at + HASH_BYTES);
    if (order < 0) high = middle;
    else if (order > 0) low = middle + 1;
    else {
      const offset = index.readUInt32BE(offsetsAt + middle * 4);
      return offset < IS_LARGE
        ? offset
        : Number(index.readBigUInt64BE(offsetsAt + count * 4 + (offset - IS_LARGE) * 8));
    }
  }
  return undefined;
}
