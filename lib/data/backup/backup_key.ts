import { createCipheriv, createDecipheriv, createHmac, randomBytes, scrypt } from "node:crypto";
import { orElse } from "../../base/mod.ts";

/** The minimum length of the secret, without white space at its ends. */
export const KEY_LENGTH_MIN = 16;
const FORMAT = 1;
/** The size of an object's header: a format byte and a random salt. */
const HEADER_BYTES = 1 + 24;
const TAG_BYTES = 16;
/** Each key encrypts one object, so the nonce can be constant. */
const NONCE = new Uint8Array(12);

/**
 * Compresses objects with zstd and encrypts them with AES-256-GCM. Each object's key is derived from its name, so a
 * renamed object cannot be decrypted.
 */
export class BackupKey {
  private constructor(private readonly master: Uint8Array, private readonly earlier: readonly BackupKey[]) {}

  /**
   * Derives the key from a secret. It uses scrypt, because a user may have chosen the secret. The key also opens the
   * objects of the `earlierSecrets`, which it has replaced.
   */
  static async derive(secret: string, earlierSecrets: readonly string[] = []): Promise<BackupKey> {
    const earlier = await Promise.all(earlierSecrets.map((one) => BackupKey.derive(one)));
    return await new Promise((resolve, reject) =>
      scrypt(
        secret.trim(),
        "cell data backup",
        32,
        { N: 2 ** 14, r: 8, p: 1 },
        (error, master) => error ? reject(error) : resolve(new BackupKey(master, earlier)),
      )
    );
  }

  /** The key's id: eight hexadecimal digits, which distinguish a wrong key from a damaged object. */
  get id(): string {
    return this.#hmac("id", "").toString("hex", 0, 4);
  }

  /** Returns this key or an earlier one, whichever has that id. */
  withId(id: string): BackupKey | undefined {
    return [this, ...this.earlier].find((key) => key.id === id);
  }

  /** Returns a keyed hash of 32 hexadecimal digits, which reveals nothing about the content. */
  hash(content: Uint8Array | string): string {
    return this.#hmac("hash", content).toString("hex", 0, 16);
  }

  /** Derives 32 bytes for another purpose, which reveal nothing about this key. */
  secretFor(purpose: string): Uint8Array {
    return this.#hmac("secret", purpose);
  }

  async seal(name: string, content: Uint8Array): Promise<Uint8Array> {
    const header = randomBytes(HEADER_BYTES).fill(FORMAT, 0, 1);
    const cipher = createCipheriv("aes-256-gcm", this.#hmac(`object ${name}`, header), NONCE);
    return Buffer.concat([header, cipher.update(await Bun.zstdCompress(content)), cipher.final(), cipher.getAuthTag()]);
  }

  /** Decrypts and decompresses an object. Returns undefined unless `seal` produced these bytes for this name. */
  async open(name: string, sealed: Uint8Array): Promise<Uint8Array | undefined> {
    if (sealed.length < HEADER_BYTES + TAG_BYTES) return undefined;
    for (const key of [this, ...this.earlier]) {
      const compressed = key.#decrypt(name, sealed);
      if (compressed !== undefined) return await Bun.zstdDecompress(compressed);
    }
    return undefined;
  }

  #decrypt(name: string, sealed: Uint8Array): Uint8Array | undefined {
    const header = sealed.subarray(0, HEADER_BYTES);
    const cipher = createDecipheriv("aes-256-gcm", this.#hmac(`object ${name}`, header), NONCE);
    cipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    const compressed = cipher.update(sealed.subarray(HEADER_BYTES, -TAG_BYTES));
    return orElse(() => cipher.final(), undefined) && compressed;
  }

  #hmac(purpose: string, content: Uint8Array | string): Buffer {
    return createHmac("sha256", this.master).update(`${purpose}\0`).update(content).digest();
  }
}
