import { createHash, sign, verify, X509Certificate } from "node:crypto";
import {
  type Credentials,
  SIGNATURE_BYTES,
  type Trust,
  type VerifiedIdentity,
  verifyIdentity,
} from "../identity/mod.ts";

/** The domain separation label, so that a client's proof is never valid as a server's endorsement. */
const LABEL = Buffer.from("cell quic server endorsement 1\0");

/**
 * Creates the endorsement that a listener sends if its certificate was renewed after it started: its signature over the
 * presented and the current certificate, followed by the current certificate (DER).
 */
export function endorse({ privateKey, certificate }: Credentials, shown: Uint8Array): Uint8Array {
  return Buffer.concat([sign(null, contentOf(shown, certificate), privateKey), certificate]);
}

/**
 * Verifies a listener's endorsement of the certificate `shown`, and returns the endorser's identity; undefined if the
 * signature does not cover that certificate. Throws UNAUTHENTICATED, like `verifyIdentity`.
 */
export function verifyEndorsement(
  endorsement: Uint8Array,
  shown: Uint8Array,
  trust: Trust,
  nowMs: number,
  peer: string,
): VerifiedIdentity | undefined {
  const certificate = endorsement.subarray(SIGNATURE_BYTES);
  const identity = verifyIdentity(certificate, trust, nowMs, peer);
  const { publicKey } = new X509Certificate(certificate);
  const isSigned = verify(null, contentOf(shown, certificate), publicKey, endorsement.subarray(0, SIGNATURE_BYTES));
  return isSigned ? identity : undefined;
}

function contentOf(shown: Uint8Array, current: Uint8Array): Uint8Array {
  const hash = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest();
  return Buffer.concat([LABEL, hash(shown), hash(current)]);
}
