import { readFileSync } from "node:fs";
import { CellError, toCellError } from "../../lib/base/mod.ts";

const PUBLIC_KEY = /^((?:sk-)?(?:ssh|ecdsa)-[\w@.-]+) ([A-Za-z0-9+/]+={0,2})(?: [^\n]*)?$/;

/** The fingerprint of an OpenSSH public key, as `ssh-keygen -l` prints it; undefined for a certificate or other text. */
export function fingerprintOf(line: string): string | undefined {
  const [, type, base64] = PUBLIC_KEY.exec(line) ?? [];
  if (type === undefined || type.includes("-cert-")) return undefined;
  const bytes = Buffer.from(base64!, "base64");
  // The key's bytes begin with its type, after four bytes of length.
  if (bytes.toString("latin1", 4, 4 + type.length) !== type) return undefined;
  return `SHA256:${Bun.SHA256.hash(bytes, "base64").replace(/=+$/, "")}`;
}

/** The fingerprint of the key in a file. The error never quotes the file, which may be a private key. */
export function readFingerprint(path: string): string {
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    throw new CellError("INVALID_ARGUMENT", `--key: ${toCellError(error).message}`);
  }
  const fingerprint = fingerprintOf(text.trim());
  if (fingerprint !== undefined) return fingerprint;
  throw new CellError("INVALID_ARGUMENT", `--key: expected one public key of ssh in ${path}, as in id_ed25519.pub`);
}
