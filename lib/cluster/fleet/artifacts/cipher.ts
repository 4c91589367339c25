import { createCipheriv, createDecipheriv } from "node:crypto";

/** Of AES-256 and of X25519. */
export const KEY_BYTES = 32;
/** A ciphertext is so much longer than its text. */
export const TAG_BYTES = 16;

const ALGORITHM = "aes-256-gcm";
/** Each key encrypts one text, so all can have the same nonce. */
const NONCE = new Uint8Array(12);

/** Encrypts under a key that is used for nothing else. */
export function encrypt(key: Uint8Array, text: Uint8Array): Uint8Array {
  const cipher = createCipheriv(ALGORITHM, key, NONCE);
  return Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()]);
}

/** Undefined if the key is another one, or the ciphertext was changed. */
export function decrypt(key: Uint8Array, ciphertext: Uint8Array): Uint8Array | undefined {
  try {
    const decipher = createDecipheriv(ALGORITHM, key, NONCE, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(ciphertext.subarray(-TAG_BYTES));
    return Buffer.concat([decipher.update(ciphertext.subarray(0, -TAG_BYTES)), decipher.final()]);
  } catch {
    return undefined;
  }
}
