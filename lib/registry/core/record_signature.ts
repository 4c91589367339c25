import { formatPublicKey, parsePublicKey } from "../../base/mod.ts";
import type { PublicKey } from "./registry_record.ts";

/**
 * The domain separator that precedes the JSON in every signed message, so that a signature cannot be reused for another
 * purpose.
 */
const LABEL = "cell registry record 1\n";
/** The domain separator of the signatures inside a vouch. */
export const VOUCH_LABEL = "cell registry vouch 1\n";

/** A key that can sign records. */
export interface SigningKey {
  readonly publicKey: PublicKey;
  /** The 32 secret bytes of RFC 8032. */
  readonly seed: Uint8Array;
}

type Curves = typeof import("@noble/curves/ed25519.js");

/** Loads the Ed25519 library on first use, because it takes 7 MB of memory. */
function curve(): Curves["ed25519"] {
  return (require("@noble/curves/ed25519.js") as Curves).ed25519;
}

/** Derives a signing key from a 32-byte seed. */
export function signingKeyOf(seed: Uint8Array): SigningKey {
  return { publicKey: formatPublicKey(curve().getPublicKey(seed)), seed };
}

/** Signs a record's JSON, and returns the signature in unpadded base64url. */
export function signJson(json: string, { seed }: SigningKey, label: string = LABEL): string {
  return Buffer.from(curve().sign(Buffer.from(label + json), seed)).toString("base64url");
}

/** Whether `key` made the signature. With `zip215` left on, one signature would fit every message under a small-order key. */
export function isSignedBy(json: string, signature: string, key: PublicKey, label: string = LABEL): boolean {
  const message = Buffer.from(label + json);
  return curve().verify(Buffer.from(signature, "base64url"), message, parsePublicKey(key), { zip215: false });
}

/** Whether any signature can be valid under the key: it is a point of the curve, and not of small order. */
export function isUsableKey(key: PublicKey): boolean {
  const bytes = parsePublicKey(key);
  return curve().utils.isValidPublicKey(bytes, false) && !curve().Point.fromBytes(bytes, false).isSmallOrder();
}
