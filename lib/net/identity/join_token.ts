import { createHash } from "node:crypto";
import { CellError } from "../../base/mod.ts";

/** The size of a token's secret: 128 bits, which cannot be guessed. */
export const SECRET_BYTES = 16;
/** The size of an authority's fingerprint, a SHA-256. */
export const FINGERPRINT_BYTES = 32;
/** The maximum number of addresses in a token. */
export const ADDRESSES_MAX = 8;

const PREFIX = "cell-";
const VERSION = 1;
/**
 * The version of a join token that also names the admitting node, used in clusters with several root keys. Releases
 * that support only one root key refuse it.
 */
const VERSION_WITH_NODE = 2;
const NODE_BYTES = 16;
const CHECKSUM_BYTES = 4;
/** The size of the header: the version and the content's length. */
const HEADER_BYTES = 3;
const ADDRESS_LENGTH_MAX = 255;
const CONTENT_BYTES_MAX = NODE_BYTES + FINGERPRINT_BYTES + SECRET_BYTES + 1 + ADDRESSES_MAX * (1 + ADDRESS_LENGTH_MAX);
/**
 * The maximum length of a token's text. It is generous, so that a longer token of a future version gets an error about
 * its version.
 */
const TEXT_LENGTH_MAX = 8192;

const NEW_TOKEN = "Copy it again as a whole, or make a new one with cell token create.";

/**
 * The credentials with which a machine joins a cluster. Anyone who has the token can join until it expires or is used
 * up.
 */
export interface JoinToken {
  /** The SHA-256 of the authority's public key. The joining machine trusts no other authority. */
  readonly fingerprint: Uint8Array;
  readonly secret: Uint8Array;
  /**
   * The addresses of the cluster's nodes when the token was created: "192.0.2.7:9043", "[2001:db8::7]:9043",
   * "node.example:9043".
   */
  readonly addresses: readonly string[];
  /** The id of the only node that may answer. The fingerprint alone would let a demoted authority stand in for the cluster. */
  readonly node?: string | undefined;
}

/**
 * Encodes a token as one word: "cell-", then base64url of the version (1 byte), the content's length (2 bytes), the
 * content, and the first 4 bytes of the SHA-256 of all that. The content is the fingerprint, the secret, the number of
 * addresses, and each address with a length prefix. In version 2 the node id comes first. Throws INVALID_ARGUMENT for
 * invalid fields.
 */
export function formatToken({ fingerprint, secret, addresses, node }: JoinToken): string {
  if (fingerprint.length !== FINGERPRINT_BYTES || secret.length !== SECRET_BYTES) {
    throw badTerms(`expected ${FINGERPRINT_BYTES} and ${SECRET_BYTES} bytes`);
  }
  if (addresses.length > ADDRESSES_MAX) {
    throw badTerms(`expected at most ${ADDRESSES_MAX} addresses, found ${addresses.length}`);
  }
  for (const address of addresses) {
    if (isAddress(address)) continue;
    throw badTerms(`expected addresses HOST:PORT, found ${JSON.stringify(address.slice(0, 64))}`);
  }
  const content = Buffer.concat([
    Buffer.from(node ?? "", "hex"),
    fingerprint,
    secret,
    Buffer.from([addresses.length]),
    ...addresses.map((address) => Buffer.concat([Buffer.from([address.length]), Buffer.from(address, "latin1")])),
  ]);
  const version = node === undefined ? VERSION : VERSION_WITH_NODE;
  const checked = Buffer.concat([Buffer.from([version, content.length & 0xff, content.length >> 8]), content]);
  return PREFIX + Buffer.concat([checked, checksumOf(checked)]).toString("base64url");
}

/** Parses a token. Throws INVALID_ARGUMENT with the cause: not a token, truncated, mistyped, or of another version. */
export function parseToken(text: string): JoinToken {
  const word = asCopied(text);
  if (word.slice(0, PREFIX.length).toLowerCase() !== PREFIX) {
    throw unusable(`a token begins with "${PREFIX}". Make one with cell token create.`);
  }
  if (word.length > TEXT_LENGTH_MAX) {
    throw unusable(`no token has more than ${TEXT_LENGTH_MAX} characters. ${NEW_TOKEN}`);
  }
  const encoded = word.slice(PREFIX.length);
  const strange = /[^A-Za-z0-9_-]/.exec(encoded);
  if (strange !== null) {
    const place = PREFIX.length + strange.index + 1;
    throw unusable(
      `character ${place} is ${JSON.stringify(strange[0])}, which is in no token: it is one word. ${NEW_TOKEN}`,
    );
  }
  const bytes = Buffer.from(encoded, "base64url");
  if (bytes.length < HEADER_BYTES) throw unusable(`its end is missing. ${NEW_TOKEN}`);
  const expected = HEADER_BYTES + bytes.readUInt16LE(1) + CHECKSUM_BYTES;
  const checked = bytes.subarray(0, -CHECKSUM_BYTES);
  const isIntact = bytes.length === expected && bytes.toString("base64url") === encoded &&
    checksumOf(checked).equals(bytes.subarray(-CHECKSUM_BYTES));
  if (!isIntact) throw damaged(bytes.length, expected);
  const version = bytes.readUInt8(0);
  if (version !== VERSION && version !== VERSION_WITH_NODE) {
    throw unusable(
      `it is of version ${version}; this cell knows versions 1 and 2. Use the same release of cell on both machines.`,
    );
  }
  const start = HEADER_BYTES + (version === VERSION ? 0 : NODE_BYTES);
  const content = readContent(checked.subarray(start));
  if (content === undefined) throw unusable(`its content is not a token's. ${NEW_TOKEN}`);
  return version === VERSION ? content : { ...content, node: checked.toString("hex", HEADER_BYTES, start) };
}

/**
 * Undoes what chat and mail programs do to a long word: removes spaces, line breaks and surrounding quotes, and turns
 * dashes back into hyphens.
 */
function asCopied(text: string): string {
  return text.replace(/[\s\u200b-\u200d\u2060\ufeff\u00ad]/g, "").replace(/^["'`<“„‘]+|["'`>”“’.,]+$/g, "")
    .replace(/[‐‑‒–−]/g, "-").replaceAll("—", "--");
}

/** The error for a token whose checksum is not right. */
function damaged(bytes: number, expected: number): CellError {
  // An impossible length does not prove truncation, because the length field itself may be mistyped.
  const isPossible = expected <= HEADER_BYTES + CONTENT_BYTES_MAX + CHECKSUM_BYTES &&
    expected > HEADER_BYTES + FINGERPRINT_BYTES + SECRET_BYTES + CHECKSUM_BYTES;
  if (isPossible && bytes < expected) {
    const missing = Math.ceil((expected - bytes) * 4 / 3);
    return unusable(`it is cut off: some ${missing} characters are missing at its end. ${NEW_TOKEN}`);
  }
  return unusable(`it has a typing error: its checksum is not right. ${NEW_TOKEN}`);
}

function readContent(content: Buffer): JoinToken | undefined {
  const fixed = FINGERPRINT_BYTES + SECRET_BYTES;
  const count = content[fixed];
  if (count === undefined || count > ADDRESSES_MAX) return undefined;
  const addresses: string[] = [];
  let offset = fixed + 1;
  for (let index = 0; index < count; index++) {
    const length = content[offset] ?? 0;
    const address = content.toString("latin1", offset + 1, offset + 1 + length);
    if (address.length !== length || !isAddress(address)) return undefined;
    addresses.push(address);
    offset += 1 + length;
  }
  if (offset !== content.length) return undefined;
  return {
    fingerprint: Uint8Array.from(content.subarray(0, FINGERPRINT_BYTES)),
    secret: Uint8Array.from(content.subarray(FINGERPRINT_BYTES, fixed)),
    addresses,
  };
}

/** A name or IPv4 address, or an IPv6 address in brackets, and a port. */
function isAddress(text: string): boolean {
  const port = /^(?:[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+(?:%[A-Za-z0-9]+)?\]):([1-9][0-9]{0,4})$/
    .exec(text)?.[1];
  return text.length <= ADDRESS_LENGTH_MAX && port !== undefined && Number(port) <= 65_535;
}

function checksumOf(bytes: Uint8Array): Buffer {
  return createHash("sha256").update(bytes).digest().subarray(0, CHECKSUM_BYTES);
}

function unusable(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `reading the token: ${why}`);
}

/** The error for terms from which no token can be made. */
export function badTerms(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `making a token: ${why}`);
}
