import { createPrivateKey, createPublicKey, diffieHellman, hkdfSync, type KeyObject, randomBytes } from "node:crypto";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { readKeyFile } from "../../net/identity/mod.ts";
import { createFile } from "../../host/sys/mod.ts";
import { decrypt, encrypt, KEY_BYTES, TAG_BYTES } from "./cipher.ts";

/** The size of a wrapped key: an ephemeral public key, followed by the encrypted key. */
export const WRAPPED_BYTES = KEY_BYTES + KEY_BYTES + TAG_BYTES;

/** The name of the key's file. */
export const SEAL_KEY_FILE = "seal.key";

const PURPOSE = "cell sealed key 1";
/** The DER prefix before the 32 bytes of an X25519 key (RFC 8410). */
const PRIVATE_PREFIX = Uint8Array.fromHex("302e020100300506032b656e04220420");
const PUBLIC_PREFIX = Uint8Array.fromHex("302a300506032b656e032100");

/**
 * A node's X25519 key, used only to decrypt data sealed for the node. The key of the node's certificate is used only to
 * sign.
 */
export class SealKey {
  /** The 32 bytes that the node publishes. */
  readonly publicKey: Uint8Array;
  readonly #privateKey: KeyObject;

  constructor(secret: Uint8Array = randomBytes(KEY_BYTES)) {
    this.#privateKey = createPrivateKey({ key: Buffer.concat([PRIVATE_PREFIX, secret]), format: "der", type: "pkcs8" });
    const der = createPublicKey(this.#privateKey).export({ format: "der", type: "spki" });
    this.publicKey = Uint8Array.from(der.subarray(PUBLIC_PREFIX.length));
  }

  /**
   * Loads the key from `folder`, creating it on first use. Throws DATA_LOSS for a damaged file, and the errors of
   * `readKeyFile`.
   */
  static load(folder: string): SealKey {
    const path = join(folder, SEAL_KEY_FILE);
    if (readKeyFile(path, KEY_BYTES) === undefined) createFile(path, randomBytes(KEY_BYTES));
    const secret = readKeyFile(path, KEY_BYTES);
    if (secret?.length === KEY_BYTES) return new SealKey(secret);
    throw new CellError(
      "DATA_LOSS",
      `reading ${path}: expected ${KEY_BYTES} bytes, found ${
        secret?.length ?? 0
      }. Move it away: this node then makes a ` +
        "new key, and the others seal its settings again.",
    );
  }

  /** Encrypts a key for the owner of `publicKey`. Undefined if that is no usable X25519 key. */
  static wrap(key: Uint8Array, publicKey: Uint8Array): Uint8Array | undefined {
    const once = new SealKey();
    const shared = once.#agree(publicKey, once.publicKey, publicKey);
    return shared && Buffer.concat([once.publicKey, encrypt(shared, key)]);
  }

  /** Decrypts a wrapped key. Returns undefined if it was wrapped for another key or was modified. */
  unwrap(wrapped: Uint8Array): Uint8Array | undefined {
    const sender = wrapped.subarray(0, KEY_BYTES);
    const shared = this.#agree(sender, sender, this.publicKey);
    return shared && decrypt(shared, wrapped.subarray(KEY_BYTES));
  }

  #agree(other: Uint8Array, sender: Uint8Array, reader: Uint8Array): Uint8Array | undefined {
    try {
      const publicKey = createPublicKey({ key: Buffer.concat([PUBLIC_PREFIX, other]), format: "der", type: "spki" });
      const point = diffieHellman({ privateKey: this.#privateKey, publicKey });
      return new Uint8Array(hkdfSync("sha256", point, Buffer.concat([sender, reader]), PURPOSE, KEY_BYTES));
    } catch {
      // The key has the wrong length, or is a small-order point, which would make the shared secret public.
      return undefined;
    }
  }
}
