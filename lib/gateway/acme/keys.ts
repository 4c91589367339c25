import { formatPem, loadX509Library, readPem } from "../../net/identity/mod.ts";

/** Accounts and certificates have keys on P-256, which all authorities and browsers accept. */
export const ES256 = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;

/** A new key as PKCS #8 in PEM. */
export async function newPrivateKey(): Promise<string> {
  const { privateKey } = await crypto.subtle.generateKey(ES256, true, ["sign"]);
  return formatPem("PRIVATE KEY", new Uint8Array(await crypto.subtle.exportKey("pkcs8", privateKey)));
}

/**
 * Imports a PEM key that `newPrivateKey` created. `jwk` is its public key, with the fields in the order that a JWK
 * thumbprint requires (RFC 7638).
 */
export async function importKey(pem: string): Promise<CryptoKeyPair & { jwk: object }> {
  const der = Uint8Array.from(readPem(pem, "PRIVATE KEY")[0] ?? []);
  const privateKey = await crypto.subtle.importKey("pkcs8", der, ES256, true, ["sign"]);
  const { x, y } = await crypto.subtle.exportKey("jwk", privateKey);
  const jwk = { crv: ES256.namedCurve, kty: "EC", x: x!, y: y! };
  return { privateKey, publicKey: await crypto.subtle.importKey("jwk", jwk, ES256, true, ["verify"]), jwk };
}

/** The certificate signing request for a host. It has no common name, which could hold only 64 characters. */
export async function signingRequest(host: string, key: string): Promise<string> {
  const x509 = await loadX509Library();
  const { rawData } = await x509.Pkcs10CertificateRequestGenerator.create({
    keys: await importKey(key),
    signingAlgorithm: ES256,
    extensions: [new x509.SubjectAlternativeNameExtension([{ type: "dns", value: host }])],
  });
  return base64Url(rawData);
}

/** The name of a chain's first certificate in ARI (RFC 9773, 4.1); undefined if it does not name its issuer's key. */
export async function renewalId(chain: string): Promise<string | undefined> {
  const x509 = await loadX509Library();
  const leaf = new x509.X509Certificate(Uint8Array.from(readPem(chain, "CERTIFICATE")[0]!));
  const keyId = leaf.getExtension(x509.AuthorityKeyIdentifierExtension)?.keyId;
  // DER puts a zero before an integer whose first bit is set.
  const serial = leaf.serialNumber.replace(/^[89a-f]/i, "00$&");
  return keyId && [keyId, serial].map((hex) => Buffer.from(hex, "hex").toString("base64url")).join(".");
}

/** Encodes data as unpadded base64url, as JWS requires. */
export function base64Url(data: string | ArrayBuffer): string {
  return Buffer.from(typeof data === "string" ? data : new Uint8Array(data)).toString("base64url");
}
