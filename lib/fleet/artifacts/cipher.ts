import { createCipheriv, createDecipheriv } from "node:crypto";

/** The key size of both AES-256 and X25519. */
export const KEY_BYTES = 32;
/** The size of the authentication tag, by which a ciphertext is longer than its plaintext. */
export const TAG_BYTES = 16;

const ALGORITHM = "aes-256-gcm";
/** A fixed nonce. This is safe because each key encrypts only one plaintext. */
const NONCE = new Uint8Array(12);

/** Encrypts `text` with AES-256-GCM. `key` must not be used for anything else. */
export function encrypt(key: Uint8Array, text: Uint8Array): Uint8Array {
  const cipher = createCipheriv(ALGORITHM, key, NONCE);
  return Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()]);
}

/** Returns the plaintext, or undefined if the key is wrong or the ciphertext was modified. */
export function decrypt(key: Uint8Array, ciphertext: Uint8Array): Uint8Array | undefined {
  try {
    const decipher = createDecipheriv(ALGORITHM, key, NONCE, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(ciphertext.subarray(-TAG_BYTES));
    return Buffer.concat([decipher.update(ciphertext.subarray(0, -TAG_BYTES)), decipher.final()]);
  } catch {
    return undefined;
  }
}
