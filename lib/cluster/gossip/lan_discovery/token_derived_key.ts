import { hkdfSync } from "node:crypto";
import { SealingKey, SECRET_BYTES } from "../encryption/mod.ts";

const SALT = new Uint8Array(0);
const SECRET_LABEL = "cell seek secret 1";
const ID_LABEL = "cell seek id 1";

/**
 * Derives the 32-byte LAN discovery key from a token's secret (HKDF with SHA-256, RFC 5869). The issuing node stores it
 * with the token. The key can locate the cluster, but cannot be used to join.
 */
export function seekKeyOf(tokenSecret: Uint8Array): Uint8Array {
  return new Uint8Array(hkdfSync("sha256", tokenSecret, SALT, SECRET_LABEL, SECRET_BYTES));
}

/**
 * Returns the key that encrypts a LAN search for the cluster. Its id identifies the join token only to nodes that know
 * the token.
 */
export function sealingKeyOf(seekKey: Uint8Array): SealingKey {
  const id = Buffer.from(hkdfSync("sha256", seekKey, SALT, ID_LABEL, 4)).readUInt32LE(0);
  return new SealingKey(id, seekKey);
}
