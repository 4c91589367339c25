import { readFileSync } from "node:fs";
import { CellError, toCellError } from "../../lib/base/mod.ts";

const PUBLIC_KEY = /^((?:sk-)?(?:ssh|ecdsa)-[\w@.-]+) ([A-Za-z0-9+/]+={0,2})(?: [^\n]*)?$/;

/** The fingerprint of an OpenSSH public key, as `ssh-keygen -l` prints it; undefined for a certificate or other text. */
export function fingerprintOf(line: string): string | undefined {
  const [, type, base64] = PUBLIC_KEY.exec(line) ?? [];
  if (type === undefined || type.includes("-cert-")) return undefined;
  const bytes = Buffer.from(base64!, "base64");
  const fields = fieldsOf(bytes);
  // A key that was cut off or wrapped while it was pasted would get a grant that nobody can use.
  const count = (type.includes("ed25519") ? 2 : 3) + Number(type.startsWith("sk-"));
  if (fields?.length !== count || fields[0]!.toString("latin1") !== type) return undefined;
  return `SHA256:${Bun.SHA256.hash(bytes, "base64").replace(/=+$/, "")}`;
}

/** Splits a key into its fields, each of which follows four bytes of length. Undefined if the last is incomplete. */
function fieldsOf(bytes: Buffer): Buffer[] | undefined {
  const fields: Buffer[] = [];
  let at = 0;
  while (at + 4 <= bytes.length) {
    const end = at + 4 + bytes.readUInt32BE(at);
    fields.push(bytes.subarray(at + 4, at = end));
  }
  return at === bytes.length ? fields : undefined;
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
