import { randomBinary } from "./binary_string.ts";
import { type Address, familyOf, scopeOf } from "./compact_address.ts";
import { headOf, type Id, ID_BYTES, withHead } from "./xor_distance.ts";

/** The address bits that determine a node id (BEP 42). Owning a larger address block yields only a few more ids. */
const MASKS = { 4: [0x03, 0x0f, 0x3f, 0xff], 6: [0x01, 0x03, 0x07, 0x0f, 0x1f, 0x3f, 0x7f, 0xff] } as const;
/** The address decides the first 21 bits of an id. */
const BOUND_BITS = 0xffff_f800;
/** CRC-32C (Castagnoli), bit-reversed. */
const POLYNOMIAL = 0x82f6_3b78;

/**
 * Returns a random id that is valid for a node at this address (BEP 42). `last` becomes the id's last byte, and selects
 * one of the 8 id prefixes that the address allows.
 */
export function secureId(address: Address, random: () => number, last = Math.floor(random() * 256)): Id {
  const id = randomBinary(ID_BYTES - 1, random) + String.fromCharCode(last);
  return withHead(id, checksum(address, last) & BOUND_BITS | headOf(id) & ~BOUND_BITS);
}

/** Whether a node at this address may have this id. Any id will do at an address that is not public. */
export function isSecureId(id: Id, address: Address): boolean {
  if (scopeOf(address) !== "public") return true;
  return ((checksum(address, id.charCodeAt(ID_BYTES - 1)) ^ headOf(id)) & BOUND_BITS) === 0;
}

function checksum(address: Address, last: number): number {
  const masks = MASKS[familyOf(address)];
  let sum = ~0;
  for (let at = 0; at < masks.length; at++) {
    sum ^= address.charCodeAt(at) & masks[at]! | (at === 0 ? (last & 7) << 5 : 0);
    for (let bit = 0; bit < 8; bit++) sum = sum >>> 1 ^ -(sum & 1) & POLYNOMIAL;
  }
  return ~sum;
}
