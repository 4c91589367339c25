import { assert, CellError } from "../../base/mod.ts";

export const NONCE_BYTES = 32;
/** The size of a proof: an HMAC-SHA256 (RFC 2104, FIPS 180-4). */
export const PROOF_BYTES = 32;
/** The size of the user's local secret. */
export const SECRET_BYTES = 32;

/**
 * The prefix of each side's HMAC input. The labels differ, so that a proof cannot be reflected. Like the nonces they
 * have equal lengths, so that the concatenation is unambiguous.
 */
const LABELS = {
  client: "cell shared memory 1: client",
  server: "cell shared memory 1: server",
} as const;

/** The two sides of a connection. */
export type Side = keyof typeof LABELS;

/** The random nonces of both sides, which bind a proof to one connection. */
export interface Nonces {
  readonly client: Uint8Array;
  readonly server: Uint8Array;
}

/** Returns a new random nonce. */
export function freshNonce(): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
}

/**
 * Computes the proof that `side` has the secret: HMAC-SHA256, keyed with the secret, over the side's label, the
 * client's nonce and the server's nonce.
 */
export function prove(side: Side, secret: Uint8Array, nonces: Nonces): Uint8Array {
  if (secret.length !== SECRET_BYTES) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `proving who this is: expected a secret of ${SECRET_BYTES} bytes, found ${secret.length}`,
    );
  }
  assert(nonces.client.length === NONCE_BYTES && nonces.server.length === NONCE_BYTES, "nonces have one length");
  return new Bun.CryptoHasher("sha256", secret).update(LABELS[side]).update(nonces.client).update(nonces.server)
    .digest();
}

/** Whether `proof` is the valid proof of `side`. The comparison takes constant time. */
export function isProof(proof: Uint8Array, side: Side, secret: Uint8Array, nonces: Nonces): boolean {
  // Use the global `crypto`, because node:crypto takes milliseconds to load.
  return proof.length === PROOF_BYTES && crypto.timingSafeEqual(proof, prove(side, secret, nonces));
}

assert(LABELS.client.length === LABELS.server.length, "labels have one length");
