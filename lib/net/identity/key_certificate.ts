import { issueCertificate } from "./issue_certificate.ts";
import type { KeyPair } from "./key_pair.ts";
import { formatPem } from "./pem.ts";

const NAME = "cell host";

/**
 * Returns a self-signed certificate as PEM, for a server whose clients pin its key. TLS needs a certificate to carry
 * the key. Nobody reads its dates, so the machines need no common clock.
 */
export async function keyCertificatePem(key: KeyPair): Promise<string> {
  const dates = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2049, 0) };
  const content = { name: NAME, publicKey: key.publicKey, ...dates, pathLength: undefined };
  return formatPem("CERTIFICATE", (await issueCertificate(content, { name: NAME, key })).der);
}
