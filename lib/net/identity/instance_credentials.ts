import type { KeyObject } from "node:crypto";
import { CellError } from "../../base/mod.ts";
import type { VerifiedIdentity } from "./identity_uri.ts";
import { type KeyPair, privateKeyPem } from "./key_pair.ts";
import type { IssuedInstance } from "./node_identity.ts";
import { readPem } from "./pem.ts";
import { readCertificate } from "./certificate_parser.ts";
import { createTrust, type Trust } from "./trust_anchors.ts";
import { verifyIdentity } from "./verify_instance_identity.ts";

/** An instance's TLS credentials: its key and certificates, and the CA certificate with which it verifies peers. */
export interface Credentials {
  readonly identity: VerifiedIdentity;
  /** The instance generates it, and never stores or sends the private key. */
  readonly key: KeyPair;
  readonly privateKey: KeyObject;
  /** The private key as PKCS#8 PEM. */
  readonly privateKeyPem: string;
  /** DER of the instance's own certificate. */
  readonly certificate: Uint8Array;
  /** The certificate chain: the instance's, its node's, then the grants of the node's authority. */
  readonly chainPem: string;
  readonly authorityPem: string;
  readonly notAfterMs: number;
}

/**
 * Combines an instance's key with the certificates that its node has issued. Throws INVALID_ARGUMENT if the chain is
 * for another key, and UNAUTHENTICATED if peers would refuse it.
 */
export function createCredentials(
  key: KeyPair,
  issued: IssuedInstance,
  authorityPem: string,
  nowMs: number,
): Credentials {
  const [certificate, , ...lineage] = readPem(issued.chainPem, "CERTIFICATE");
  const trust: Trust = createTrust(authorityPem);
  trust.roots.learn(lineage);
  const identity = verifyIdentity(certificate, trust, nowMs, "this instance");
  const { publicKey, notAfterMs } = readCertificate(certificate ?? new Uint8Array());
  if (Buffer.compare(publicKey, key.publicKey) !== 0) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `taking the certificate of ${identity.instance}: it is not for this instance's key`,
    );
  }
  return {
    identity,
    key,
    privateKey: key.privateKey,
    privateKeyPem: privateKeyPem(key),
    certificate: certificate ?? new Uint8Array(),
    chainPem: issued.chainPem,
    authorityPem,
    notAfterMs,
  };
}
