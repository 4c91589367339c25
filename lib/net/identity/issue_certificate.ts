import type { KeyObject } from "node:crypto";
import type { Extension } from "@peculiar/x509";
import { type Certificate, readCertificate } from "./certificate_parser.ts";
import { NODE_CERTIFICATE_URI_PREFIX } from "./certificate_extension_parser.ts";
import { type KeyPair, publicKeyInfo } from "./key_pair.ts";
import { keyIdOf } from "./node_id.ts";

/** The fields of a certificate to issue. */
export interface CertificateContent {
  /** The subject's common name: at most 64 printable ASCII characters. */
  readonly name: string;
  /** Raw public key that is certified. */
  readonly publicKey: Uint8Array;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** The maximum number of intermediate issuers below this certificate; undefined for a leaf certificate. */
  readonly pathLength: number | undefined;
  readonly uri?: string;
  /** The node's certificate, to embed in an instance's certificate. */
  readonly nodeCertificate?: Uint8Array;
}

/** The name and key that sign a certificate. */
export interface Issuer {
  readonly name: string;
  readonly key: KeyPair;
}

const signingKeys = new WeakMap<KeyObject, CryptoKey>();

/** Makes and signs a certificate. Loads the certificate library. */
export async function issueCertificate(content: CertificateContent, issuer: Issuer): Promise<Certificate> {
  const x509 = await loadX509Library();
  const { name, publicKey, notBeforeMs, notAfterMs, pathLength, uri, nodeCertificate } = content;
  const isIssuer = pathLength !== undefined;
  const keyUse = x509.KeyUsageFlags.digitalSignature | (isIssuer ? x509.KeyUsageFlags.keyCertSign : 0);
  const extensions: Extension[] = [
    new x509.BasicConstraintsExtension(isIssuer, pathLength, true),
    new x509.KeyUsagesExtension(keyUse, true),
    new x509.SubjectKeyIdentifierExtension(keyIdOf(publicKey).toHex()),
    new x509.AuthorityKeyIdentifierExtension(keyIdOf(issuer.key.publicKey).toHex()),
  ];
  if (!isIssuer) {
    const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;
    extensions.push(new x509.ExtendedKeyUsageExtension([serverAuth, clientAuth]));
  }
  if (uri !== undefined) extensions.push(new x509.SubjectAlternativeNameExtension([{ type: "url", value: uri }]));
  if (nodeCertificate !== undefined) {
    const issuerAt = NODE_CERTIFICATE_URI_PREFIX + Buffer.from(nodeCertificate).toString("base64");
    extensions.push(new x509.AuthorityInfoAccessExtension({ caIssuers: issuerAt }));
  }
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ CN: [name] }],
    issuer: [{ CN: [issuer.name] }],
    notBefore: new Date(notBeforeMs),
    notAfter: new Date(notAfterMs),
    publicKey: Uint8Array.from(publicKeyInfo(publicKey)),
    signingKey: await signingKey(issuer.key),
    signingAlgorithm: { name: "Ed25519" },
    extensions,
  });
  return readCertificate(new Uint8Array(certificate.rawData));
}

/**
 * Converts a key to the `CryptoKey` that the library needs. It is cached, because a node signs many certificates with
 * one key.
 */
async function signingKey({ privateKey }: KeyPair): Promise<CryptoKey> {
  const known = signingKeys.get(privateKey);
  if (known !== undefined) return known;
  const der = privateKey.export({ type: "pkcs8", format: "der" });
  const key = await crypto.subtle.importKey("pkcs8", Uint8Array.from(der), "Ed25519", false, ["sign"]);
  signingKeys.set(privateKey, key);
  return key;
}

/** Loads the library that writes certificates and signing requests. */
export function loadX509Library(): Promise<typeof import("./x509_library_import.ts")> {
  return import("./x509_library_import.ts");
}
