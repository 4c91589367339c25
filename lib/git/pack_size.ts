import { inflateSync } from "node:zlib";
import { CellError, MIB } from "../base/mod.ts";
import { OBJECTS_MAX, UNPACKED_BYTES_MAX } from "./git_limits.ts";

const HEADER_BYTES = 12;
const HASH_BYTES = 20;
const OFFSET_DELTA = 6;
const REF_DELTA = 7;
/** The high bit of a number's byte says that another byte follows. */
const MORE = 0x80;

/**
 * Throws RESOURCE_EXHAUSTED for a pack (gitformat-pack) that is too large when it is unpacked. isomorphic-git has no limit
 * of its own, and a megabyte of a pack can hold a gigabyte of zeros.
 */
export function assertPackFits(pack: Buffer): void {
  const count = pack.readUInt32BE(HEADER_BYTES - 4);
  if (count > OBJECTS_MAX) throw tooLarge(`${OBJECTS_MAX} objects`);
  let roomBytes = UNPACKED_BYTES_MAX;
  const take = (bytes: number): void => {
    if (!((roomBytes -= bytes) >= 0)) throw tooLarge(`${UNPACKED_BYTES_MAX / MIB} MiB, unpacked`);
  };
  for (let index = 0, at = HEADER_BYTES; index < count; index++) {
    const first = pack.readUInt8(at++);
    const type = (first >> 4) & 7;
    const high = first & MORE ? numberAt(pack, at) : { value: 0, end: at };
    const size = high.value * 16 + (first & 15);
    take(size);
    at = type === OFFSET_DELTA ? numberAt(pack, high.end).end : high.end + (type === REF_DELTA ? HASH_BYTES : 0);
    // Only inflating an object tells where it ends.
    const { buffer, engine } = inflateSync(pack.subarray(at), { info: true, maxOutputLength: size + 1 }) as unknown as {
      buffer: Buffer;
      engine: { bytesWritten: number };
    };
    at += engine.bytesWritten;
    // A delta begins with the size of its base and that of its result.
    if (type === OFFSET_DELTA || type === REF_DELTA) take(numberAt(buffer, numberAt(buffer, 0).end).value);
  }
}

function numberAt(bytes: Buffer, start: number): { value: number; end: number } {
  for (let value = 0, at = start;; at++) {
    const byte = bytes.readUInt8(at);
    value += (byte & ~MORE) * MORE ** (at - start);
    if (!(byte & MORE)) return { value, end: at + 1 };
  }
}

function tooLarge(limit: string): CellError {
  return new CellError("RESOURCE_EXHAUSTED", `the commit is over the limit of ${limit}`);
}
