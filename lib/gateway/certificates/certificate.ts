import { createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { CellError, MINUTE, orElse, shortened, succeeds, wildcardOf } from "../../base/mod.ts";
import { readPem } from "../../net/identity/mod.ts";
import type { CertificatePem } from "../../service/agent_api/mod.ts";

const CHAIN_LENGTH_MAX = 8;
/** The maximum time by which the issuer's clock may be ahead. */
const SKEW_MS_MAX = 10 * MINUTE;

/** A checked certificate. Its chain begins with the leaf. */
export interface Certificate extends Readonly<CertificatePem> {
  readonly serial: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** Whether the chain lacks the leaf's signer. Many clients then refuse it, unless the signer is a root that they trust. */
  readonly lacksIntermediate: boolean;
}

/**
 * Finds the key's certificate for `host` and its issuers, in any order. A renewal may keep the key, so of several such
 * certificates the last to expire is taken. Throws INVALID_ARGUMENT unless TLS can use them for `host`.
 */
export function readCertificate(host: string, pem: CertificatePem): Certificate {
  const all = readPem(pem.chain, "CERTIFICATE").map((der) => orElse(() => new X509Certificate(der), undefined));
  if (all.length === 0 || !all.every((one) => one !== undefined)) {
    throw unusable(host, "found no whole certificate in PEM");
  }
  if (/BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(pem.key)) {
    throw unusable(host, "its key has a passphrase. Remove it: openssl pkey -in KEY -out NEW_KEY");
  }
  const privateKey = orElse(() => createPrivateKey(pem.key), undefined);
  if (privateKey === undefined) {
    throw unusable(host, "found no whole private key in PEM. Name its file after that of the chain");
  }
  const ofKey = all.filter((one) => orElse(() => one.checkPrivateKey(privateKey), false))
    .sort((one, other) => other.validToDate.getTime() - one.validToDate.getTime());
  if (ofKey.length === 0) throw unusable(host, "the key belongs to another certificate");
  const leaf = ofKey.find((one) => namesOf(one).some((name) => name === host || name === wildcardOf(host)));
  if (leaf === undefined) {
    const names = ofKey.flatMap(namesOf);
    throw unusable(
      host,
      names.length === 0 ? "it has no DNS name in its subjectAltName" : `it is for ${shortened(names.join(", "), 200)}`,
    );
  }
  const path = pathFrom(leaf, all.filter((one) => !ofKey.includes(one)));
  const chain = path.map((one) => `${one.toString().trim()}\n`).join("");
  const key = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  if (!succeeds(() => createSecureContext({ cert: chain, key }))) {
    throw unusable(host, "TLS does not support its kind of key");
  }
  return {
    chain,
    key,
    serial: leaf.serialNumber,
    notBeforeMs: leaf.validFromDate.getTime(),
    notAfterMs: leaf.validToDate.getTime(),
    lacksIntermediate: !path.some((one) => orElse(() => leaf.verify(one.publicKey), false)),
  };
}

/**
 * Like `readCertificate`, but also throws unless the certificate is valid now. It checks a user's certificate before
 * that replaces a working one.
 */
export function checkOwnCertificate(host: string, pem: CertificatePem, nowMs: number): Certificate {
  const certificate = readCertificate(host, pem);
  const { notBeforeMs, notAfterMs } = certificate;
  if (nowMs > notAfterMs) throw unusable(host, `it expired at ${timeText(notAfterMs)}`);
  if (nowMs < notBeforeMs - SKEW_MS_MAX) throw unusable(host, `it is not valid before ${timeText(notBeforeMs)}`);
  return certificate;
}

/** Formats a time, as in "2027-03-26 10:42 UTC". */
export function timeText(timeMs: number): string {
  return `${new Date(timeMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}

function namesOf({ subjectAltName = "" }: X509Certificate): string[] {
  return subjectAltName.toLowerCase().split(", ").flatMap((name) => /^dns:(.*)/.exec(name)?.[1] ?? []);
}

function pathFrom(leaf: X509Certificate, all: readonly X509Certificate[]): X509Certificate[] {
  const path = [leaf];
  while (path.length < CHAIN_LENGTH_MAX) {
    const issuer = all.find((one) => path.at(-1)!.checkIssued(one) && !path.some(({ raw }) => raw.equals(one.raw)));
    if (issuer === undefined) break;
    path.push(issuer);
  }
  return path;
}

function unusable(host: string, why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `reading the certificate for ${host}: ${why}`);
}
