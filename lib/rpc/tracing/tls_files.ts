import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { errorCode, orElse, orThrow } from "../../base/mod.ts";

/** A PEM file, and the variable that names it. */
export interface PemFile {
  readonly variable: string;
  readonly path: string;
}

/** The files for TLS to a collector. */
export interface TlsFiles {
  /** The authorities to trust, in place of the usual ones. */
  readonly authorities: PemFile | undefined;
  readonly client: { readonly certificate: PemFile; readonly key: PemFile } | undefined;
}

/** Reads the files. Throws an error that names the variable, where TLS itself would only report a failed connection. */
export function readTlsFiles({ authorities, client }: TlsFiles): Bun.TLSOptions {
  const ca = authorities && { ca: readCertificates(authorities) };
  if (client === undefined) return { ...ca };
  const cert = readCertificates(client.certificate);
  const key = read(client.key);
  const privateKey = orElse(() => createPrivateKey(key), undefined);
  if (privateKey === undefined) throw problem(client.key, "expected a private key in PEM, without a passphrase");
  if (!new X509Certificate(cert).checkPrivateKey(privateKey)) {
    throw problem(client.key, `expected the key of ${client.certificate.variable}, found another key`);
  }
  return { ...ca, cert, key };
}

function readCertificates(file: PemFile): string {
  const pem = read(file);
  if (orElse(() => new X509Certificate(pem), undefined) === undefined) {
    throw problem(file, "expected a certificate in PEM");
  }
  return pem;
}

function read(file: PemFile): string {
  const why = "expected the path of a file that this process may read";
  return orThrow(() => readFileSync(file.path, "utf8"), (error) => problem(file, `${why} (${errorCode(error)})`));
}

/**
 * Returns an error about a PEM file that names only its environment variable. The value is omitted, because a user may
 * have set it to the key itself instead of a path.
 */
function problem({ variable }: PemFile, why: string): Error {
  return new Error(`${variable}: ${why}`);
}
