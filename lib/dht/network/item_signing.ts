import { createPublicKey, type KeyObject, verify } from "node:crypto";
import { assert, CellError, KIB, orElse } from "../../base/mod.ts";
import { dhtKeyFile, keysDirectory } from "../../host/home/mod.ts";
import {
  createKeyPair,
  type KeyPair,
  loadIdentity,
  privateKeyPem,
  readKeyFile,
  readPrivateKey,
  signRaw,
} from "../../net/identity/mod.ts";
import { createFile } from "../../host/sys/mod.ts";
import { type Binary, type Cryptography, type MutableItem, signedBytes, toBinary, toBytes } from "../core/mod.ts";

const KEY_FILE_BYTES_MAX = 4 * KIB;
/**
 * The size of the cache of imported keys. An import costs a tenth of a verification, and an author usually writes
 * several items.
 */
const IMPORTED_KEYS_MAX = 64;

const imported = new Map<Binary, KeyObject>();

/**
 * The production `Cryptography`. It verifies only with node:crypto, because a key's owner can craft a signature on
 * which two implementations disagree.
 */
export const CRYPTOGRAPHY: Cryptography = {
  sha1: (bytes) => toBinary(Bun.SHA1.hash(toBytes(bytes)) as Uint8Array),
  verify(publicKey, bytes, signature) {
    return orElse(() => verify(null, toBytes(bytes), importKey(publicKey), toBytes(signature)), false);
  },
};

function importKey(publicKey: Binary): KeyObject {
  let key = imported.get(publicKey);
  if (key === undefined) {
    const x = Buffer.from(publicKey, "latin1").toString("base64url");
    key = createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x }, format: "jwk" });
    if (imported.size === IMPORTED_KEYS_MAX) imported.clear();
    imported.set(publicKey, key);
  }
  return key;
}

/** Signs a mutable item. `value` must already be bencoded. */
export function signItem(author: KeyPair, salt: Binary, seq: number | bigint, value: Binary): MutableItem {
  const signature = toBinary(signRaw(author, toBytes(signedBytes({ salt, seq, value }))));
  return { key: toBinary(author.publicKey), salt, seq, value, signature };
}

/** Loads a key pair from a file, creating the file if needed. Throws like `readKeyFile` and `createFile`. */
export function openKeyFile(path: string = ownKeyFile()): KeyPair {
  if (readKeyFile(path, KEY_FILE_BYTES_MAX) === undefined) createFile(path, privateKeyPem(createKeyPair()));
  const bytes = readKeyFile(path, KEY_FILE_BYTES_MAX);
  assert(bytes !== undefined, `${path} is there after it was made`);
  return readPrivateKey(toBinary(bytes));
}

/** The node's own key file, in a folder that exists and is this user's alone. */
function ownKeyFile(): string {
  keysDirectory();
  return dhtKeyFile();
}

/** The public key of the authority of this node's cluster. Throws FAILED_PRECONDITION if the node has none yet. */
export function clusterKey(): Uint8Array {
  const identity = loadIdentity(keysDirectory());
  if (identity !== undefined) return identity.node.trust.caCertificate.publicKey;
  const advice = "Found one with cell token create, or join one with cell join TOKEN.";
  throw new CellError("FAILED_PRECONDITION", `this node belongs to no cluster yet. ${advice}`);
}

/** The UTF-8 of a text. */
export function utf8Of(text: string): Binary {
  return toBinary(new TextEncoder().encode(text));
}
