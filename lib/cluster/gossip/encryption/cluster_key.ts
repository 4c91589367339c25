import { randomBytes } from "node:crypto";
import { type ByteReader, type ByteWriter, MalformedError } from "../../../base/mod.ts";
import { SECRET_BYTES } from "./sealing_key.ts";

/** A symmetric key for gossip, shared by all nodes of a cluster until it is rotated. */
export interface ClusterKey {
  /** The key's id: 32 random bits, with which every datagram encrypted under the key begins. */
  readonly id: number;
  readonly createdAtMs: number;
  /** The key's 32 random bytes. Never printed, and sent only over authenticated streams. */
  readonly secret: Uint8Array;
}

const TIME_MS_MAX = 2 ** 48 - 1;

/** Generates a random cluster key. */
export function createClusterKey(createdAtMs: number): ClusterKey {
  const bytes = randomBytes(4 + SECRET_BYTES);
  return { id: bytes.readUInt32LE(0), createdAtMs, secret: new Uint8Array(bytes.subarray(4)) };
}

/**
 * Orders keys by creation time, then by their bytes, so that nodes that rotate simultaneously agree on which key to
 * use. Positive if `left` wins.
 */
export function compareKeys(left: ClusterKey, right: ClusterKey): number {
  return left.createdAtMs - right.createdAtMs || left.id - right.id || Buffer.compare(left.secret, right.secret);
}

/** Writes the number of keys (8 bits), then the keys. */
export function writeKeys(writer: ByteWriter, keys: readonly ClusterKey[]): void {
  writer.uint8(keys.length);
  for (const { id, createdAtMs, secret } of keys) {
    writer.uint32(id).uint48(Math.min(createdAtMs, TIME_MS_MAX)).raw(secret);
  }
}

/**
 * Reads up to `keysMax` keys written by `writeKeys`, copying their bytes. Throws INVALID_ARGUMENT for malformed input.
 */
export function readKeys(reader: ByteReader, keysMax: number): ClusterKey[] {
  const count = reader.uint8("the number of keys");
  if (count > keysMax) throw new MalformedError(`${count} keys, expected at most ${keysMax}`);
  return Array.from({ length: count }, () => ({
    id: reader.uint32("a key's id"),
    createdAtMs: reader.uint48("a key's time"),
    secret: reader.view(SECRET_BYTES, "a key's secret").slice(),
  }));
}
