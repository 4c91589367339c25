import type { PublicKey } from "../../registry/mod.ts";

const NAME_LENGTH_MAX = 63;
/** Nobody can make a key that shares 64 bits with a given one. */
const DIGITS = 16;
const PREFIX = "lent-";

/** The pool of all that is lent to an author: "lent-" and the start of the key. */
export function poolOf(authority: PublicKey): string {
  return PREFIX + authority.slice("ed25519:".length).slice(0, DIGITS);
}

/** The name on this node of a pool's service, such as "lent-7a8f01c2d3e4f5a6-exchange". A long one ends in a hash. */
export function lentName(pool: string, service: string): string {
  const name = `${pool}-${service}`;
  if (name.length < NAME_LENGTH_MAX) return name;
  return name.slice(0, NAME_LENGTH_MAX - DIGITS) + Bun.SHA256.hash(service, "hex").slice(0, DIGITS);
}
