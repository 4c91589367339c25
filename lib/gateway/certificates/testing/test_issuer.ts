import { DAY } from "../../../base/mod.ts";
import { loadX509Library } from "../../../net/identity/mod.ts";
import type { CertificatePem } from "../../../service/agent_api/mod.ts";
import { ES256, importKey, newPrivateKey } from "../../acme/keys.ts";

/** How a test's certificate differs from a self-signed one that is valid for 90 days from now. */
export interface IssueOptions {
  readonly key?: string;
  readonly issuer?: CertificatePem;
  readonly fromMs?: number;
  readonly lifeMs?: number;
  readonly serial?: string;
}

/** A certificate for a name. It may issue others. */
export async function issue(name: string, options: IssueOptions = {}): Promise<CertificatePem> {
  const x509 = await loadX509Library();
  const { key = await newPrivateKey(), issuer, fromMs = Date.now(), lifeMs = 90 * DAY, serial } = options;
  const signer = await importKey(issuer?.key ?? key);
  const certificate = await x509.X509CertificateGenerator.create({
    ...serial && { serialNumber: serial },
    subject: `CN=${name}`,
    issuer: issuer ? new x509.X509Certificate(issuer.chain).subject : `CN=${name}`,
    notBefore: new Date(fromMs),
    notAfter: new Date(fromMs + lifeMs),
    publicKey: (await importKey(key)).publicKey,
    signingKey: signer.privateKey,
    signingAlgorithm: ES256,
    extensions: [
      new x509.BasicConstraintsExtension(true),
      new x509.SubjectAlternativeNameExtension([{ type: "dns", value: name }]),
      new x509.AuthorityKeyIdentifierExtension("69885b6b87464041e1b37b847ba0ae2cde01c8d4"),
    ],
  });
  return { chain: `${certificate.toString("pem")}\n`, key };
}
