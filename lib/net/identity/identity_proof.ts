import { createHash } from "node:crypto";
import { CERTIFICATE_BYTES_MAX, readCertificate } from "./certificate_parser.ts";
import type { Credentials } from "./instance_credentials.ts";
import type { VerifiedIdentity } from "./identity_uri.ts";
import { SIGNATURE_BYTES, signRaw, verifyRaw } from "./key_pair.ts";
import { refused } from "./identity_refusal.ts";
import type { Trust } from "./trust_anchors.ts";
import { verifyIdentity } from "./verify_instance_identity.ts";

const LABEL = Buffer.from("cell client proof 1\0");

/** The maximum size of an identity proof. */
export const PROOF_BYTES_MAX = SIGNATURE_BYTES + CERTIFICATE_BYTES_MAX;

/**
 * Creates the proof that a client sends first when the server's TLS stack does not expose the client's certificate. It
 * consists of the client's signature over both certificates, then the client's certificate (DER). `serverCertificate`
 * must be the one verified on this connection, so that the proof cannot be replayed to another server.
 */
export function proveIdentity({ key, certificate }: Credentials, serverCertificate: Uint8Array): Uint8Array {
  return Buffer.concat([signRaw(key, contentOf(serverCertificate, certificate)), certificate]);
}

/**
 * Verifies a proof from `proveIdentity`, and returns the client's identity. `serverCertificate` (DER) is the one that
 * this server presented on the connection. Throws UNAUTHENTICATED, like `verifyIdentity`.
 */
export function verifyProof(
  proof: Uint8Array,
  serverCertificate: Uint8Array,
  trust: Trust,
  nowMs: number,
  peer = "the peer",
): VerifiedIdentity {
  if (proof.length <= SIGNATURE_BYTES || proof.length > PROOF_BYTES_MAX) {
    throw refused(
      peer,
      `expected a proof of ${SIGNATURE_BYTES + 1} to ${PROOF_BYTES_MAX} bytes, found ${proof.length}`,
    );
  }
  const certificate = proof.subarray(SIGNATURE_BYTES);
  const identity = verifyIdentity(certificate, trust, nowMs, peer);
  const content = contentOf(serverCertificate, certificate);
  if (!verifyRaw(readCertificate(certificate).publicKey, content, proof.subarray(0, SIGNATURE_BYTES))) {
    throw refused(
      peer,
      `it has shown the certificate of ${identity.instance} and not proved on this connection that it has its key.`,
    );
  }
  return identity;
}

function contentOf(serverCertificate: Uint8Array, clientCertificate: Uint8Array): Uint8Array {
  const hash = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest();
  return Buffer.concat([LABEL, hash(serverCertificate), hash(clientCertificate)]);
}
