import { type Binary, randomBinary } from "./binary_string.ts";

/** A node's id or a key: 160 bits. The distance between two is their XOR, read as a number. */
export type Id = Binary;

/** The length of an id. */
export const ID_BYTES = 20;
/** The length of an id in bits. */
export const ID_BITS = 8 * ID_BYTES;

/** Negative if `one` is nearer to `target` than `other`, positive if it is farther, 0 if they are the same. */
export function compareDistance(target: Id, one: Id, other: Id): number {
  for (let at = 0; at < ID_BYTES; at++) {
    const byte = target.charCodeAt(at);
    const difference = (one.charCodeAt(at) ^ byte) - (other.charCodeAt(at) ^ byte);
    if (difference !== 0) return difference;
  }
  return 0;
}

/** How many leading bits two ids have in common. */
export function sharedBits(one: Id, other: Id): number {
  for (let at = 0; at < ID_BYTES; at++) {
    const difference = one.charCodeAt(at) ^ other.charCodeAt(at);
    if (difference !== 0) return 8 * at + Math.clz32(difference) - 24;
  }
  return ID_BITS;
}

/** Returns the first 32 bits of an id, which suffice to distinguish the nodes of any real network. */
export function headOf(id: Id): number {
  return (id.charCodeAt(0) << 24 | id.charCodeAt(1) << 16 | id.charCodeAt(2) << 8 | id.charCodeAt(3)) >>> 0;
}

/** Returns `id` with its first 32 bits replaced by `head`. */
export function withHead(id: Id, head: number): Id {
  return String.fromCharCode(head >>> 24, head >>> 16 & 0xff, head >>> 8 & 0xff, head & 0xff) + id.slice(4);
}

/** A random id that has exactly `bits` leading bits in common with `id`. */
export function randomIdSharing(id: Id, bits: number, random: () => number): Id {
  const at = bits >> 3;
  const flipped = 0x80 >> (bits & 7);
  const byte = id.charCodeAt(at) ^ flipped ^ Math.floor(random() * flipped);
  return id.slice(0, at) + String.fromCharCode(byte) + randomBinary(ID_BYTES - at - 1, random);
}

/** The index at which `id` belongs in a list that is sorted by distance from `target`. */
export function rankIn<T>(list: readonly T[], idOf: (element: T) => Id, target: Id, id: Id): number {
  let low = 0;
  for (let high = list.length; low < high;) {
    const middle = (low + high) >> 1;
    if (compareDistance(target, idOf(list[middle]!), id) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
