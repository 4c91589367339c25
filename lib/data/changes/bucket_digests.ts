import type { Attributes } from "./change.ts";

/** The number of buckets. With 200,000 files, one differing file costs about 50 entries on the wire. */
export const BUCKETS = 4096;

/** Returns the bucket of a path, from the FNV-1a hash of its code units. Nodes must agree on it. */
export function bucketOf(path: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < path.length; at++) hash = Math.imul(hash ^ path.charCodeAt(at), 0x01000193);
  return (hash ^ hash >>> 16) & BUCKETS - 1;
}

/** Compares the `digests` of two tables. The result has a byte for each bucket, which is 1 if they differ. */
export function differingBuckets(one: Uint8Array, other: Uint8Array): Uint8Array {
  const [ours, theirs] = [one, other].map((bytes) => new BigUint64Array(new Uint8Array(bytes).buffer));
  return Uint8Array.from(ours!, (digest, bucket) => Number(digest !== theirs![bucket]));
}

/** Returns an entry's part of its bucket's digest. `hash` is its part of the checksum, which covers no attributes. */
export function digestOf(hash: bigint, attributes: Attributes | undefined): bigint {
  return attributes === undefined ? hash : Bun.hash.xxHash3(`${attributes.mode} ${attributes.modifiedNs}`, hash);
}
