import { createPrivateKey, X509Certificate } from "node:crypto";
import { CellError, decodeLossily, errorCode, KIB, orElse } from "../../lib/base/mod.ts";
import type { CertificatePem } from "../../lib/service/agent_api/mod.ts";
import { readBoundedFile } from "../../lib/host/sys/mod.ts";

const FILE_BYTES_MAX = 256 * KIB;
const DER_SEQUENCE = 0x30;
const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----((?:(?!-----).)*)-----END \1-----/gs;

/** Reads the certificates and the private key from PEM or DER files, in any arrangement. Throws INVALID_ARGUMENT. */
export function readCertificateFiles(paths: readonly string[]): CertificatePem {
  const blocks = [...new Set(paths)].flatMap((path) => {
    const text = textOf(path);
    const found = [...text.matchAll(PEM_BLOCK)];
    if (found.length < text.split("-----BEGIN ").length - 1) {
      throw new CellError("INVALID_ARGUMENT", `reading ${path}: a block is cut off before its END line`);
    }
    if (found.length > 0) return found;
    const advice = "To convert a .pfx or .p12 file: openssl pkcs12 -nodes -in FILE -out NEW_FILE";
    throw new CellError("INVALID_ARGUMENT", `reading ${path}: expected a certificate or a key in PEM. ${advice}`);
  });
  // Normalize the whitespace in each PEM block, because editors, mail and YAML change line ends and indentation.
  const joined = (ending: string): string =>
    blocks.filter(([, label]) => label!.endsWith(ending))
      .map(([, label, body]) =>
        `-----BEGIN ${label}-----\n${body!.trim().replace(/(?<!:)\s+/g, "\n")}\n-----END ${label}-----\n`
      ).join("");
  return { chain: joined("CERTIFICATE"), key: joined("PRIVATE KEY") };
}

function textOf(path: string): string {
  let bytes: Buffer;
  try {
    bytes = Buffer.from(
      readBoundedFile(path, FILE_BYTES_MAX, `reading ${path}: expected at most ${FILE_BYTES_MAX} bytes`),
    );
  } catch (error) {
    if (error instanceof CellError) throw error;
    const why = errorCode(error) === "ENOENT" ? "there is no such file" : (error as Error).message;
    throw new CellError("INVALID_ARGUMENT", `reading ${path}: ${why}`);
  }
  // The comments around the PEM blocks may have any encoding.
  return (bytes[0] === DER_SEQUENCE ? pemOfDer(bytes) : undefined) ?? decodeLossily(bytes);
}

function pemOfDer(der: Buffer): string | undefined {
  const keys = (["pkcs8", "pkcs1", "sec1"] as const).map((type) =>
    orElse(
      () => createPrivateKey({ key: der, format: "der", type }).export({ type: "pkcs8", format: "pem" }).toString(),
      undefined,
    )
  );
  return keys.find(Boolean) ?? orElse(() => new X509Certificate(der).toString(), undefined);
}
