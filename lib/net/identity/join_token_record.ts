import { createHash, timingSafeEqual } from "node:crypto";
import { CellError, formatExactDuration, MINUTE } from "../../base/mod.ts";
import { badTerms, formatToken, SECRET_BYTES } from "./join_token.ts";

const ID_LABEL = "cell token id\0";
const HASH_LABEL = "cell token secret\0";
const ID_BYTES = 6;

/** A token lasts this long at most. */
export const TOKEN_LIFETIME_MS_MAX = 30 * 24 * 60 * MINUTE;
/** The maximum number of machines that one token admits. */
export const TOKEN_USES_MAX = 10_000;

/** The cluster's record of a token. It is enough to verify the token, but not to reconstruct it. */
export interface TokenRecord {
  /** The public id of the token, derived from its secret. It is safe to display. */
  readonly id: string;
  /** The SHA-256 of the secret, 32 bytes. */
  readonly secretHash: Uint8Array;
  readonly expiresAtMs: number;
  readonly usesLeft: number;
}

/** The options of `createToken`. */
export interface TokenOptions {
  readonly fingerprint: Uint8Array;
  readonly addresses: readonly string[];
  /** The id of the only node that may answer a join with this token. See `JoinToken.node`. */
  readonly node?: string | undefined;
  /** How long the token is valid: 1 second to TOKEN_LIFETIME_MS_MAX. */
  readonly lifetimeMs: number;
  /** How many machines it admits: 1 to TOKEN_USES_MAX. */
  readonly uses: number;
}

/** Makes a token: its text for the person who asked, its record for the cluster. Throws INVALID_ARGUMENT beyond the bounds. */
export function createToken(
  options: TokenOptions,
  nowMs: number,
): { readonly text: string; readonly record: TokenRecord } {
  const { fingerprint, addresses, node, lifetimeMs, uses } = options;
  if (!(lifetimeMs >= 1000 && lifetimeMs <= TOKEN_LIFETIME_MS_MAX)) {
    throw badTerms(`expected it to last from 1 s to 30 days, found ${formatExactDuration(lifetimeMs)}`);
  }
  if (!(Number.isInteger(uses) && uses >= 1 && uses <= TOKEN_USES_MAX)) {
    throw badTerms(`expected 1 to ${TOKEN_USES_MAX} uses, found ${uses}`);
  }
  const secret = crypto.getRandomValues(new Uint8Array(SECRET_BYTES));
  const text = formatToken({ fingerprint, secret, addresses, node });
  return {
    text,
    record: {
      id: tokenIdOf(secret),
      secretHash: hashOf(HASH_LABEL, secret),
      expiresAtMs: nowMs + lifetimeMs,
      usesLeft: uses,
    },
  };
}

/** The id of the record that a secret belongs to. */
export function tokenIdOf(secret: Uint8Array): string {
  return hashOf(ID_LABEL, secret).toString("hex", 0, ID_BYTES);
}

/** The result of redeeming a token. */
export type Redemption =
  | { readonly outcome: "ok"; /** The record with one use less. */ readonly record: TokenRecord }
  | { readonly outcome: "expired" | "used up" | "wrong" };

/**
 * Redeems one use of a token. The secret is compared first and in constant time, so a caller without it learns nothing
 * about the token. Store the returned record durably before admitting the machine.
 */
export function redeem(record: TokenRecord, secret: Uint8Array, nowMs: number): Redemption {
  const found = hashOf(HASH_LABEL, secret);
  if (found.length !== record.secretHash.length || !timingSafeEqual(found, record.secretHash)) {
    return { outcome: "wrong" };
  }
  if (nowMs >= record.expiresAtMs) return { outcome: "expired" };
  if (record.usesLeft <= 0) return { outcome: "used up" };
  return { outcome: "ok", record: { ...record, usesLeft: record.usesLeft - 1 } };
}

/** Returns the error for a join with an invalid token. */
export function redemptionError(outcome: "expired" | "used up" | "wrong"): CellError {
  const why = {
    expired: "it has expired",
    "used up": "it has admitted as many machines as it was made for",
    wrong: "the cluster does not know it",
  }[outcome];
  return new CellError("PERMISSION_DENIED", `joining with this token: ${why}. Make a new one with cell token create.`);
}

function hashOf(label: string, secret: Uint8Array): Buffer {
  return createHash("sha256").update(label).update(secret).digest();
}
