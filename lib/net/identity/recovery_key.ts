import { createHash } from "node:crypto";
import { CellError } from "../../base/mod.ts";

/** A recovery key is the seed of an Ed25519 key (RFC 8032). */
export const RECOVERY_SEED_BYTES = 32;

const PREFIX = "cell-recovery";
/** Crockford's base 32: no I, L, O and U, which people mistake when they type from paper. */
const DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const CHECKSUM_BYTES = 3;
/** The number of digits for the seed and checksum, at 5 bits per digit. */
const DIGIT_COUNT = (RECOVERY_SEED_BYTES + CHECKSUM_BYTES) * 8 / 5;
const GROUP = /.{4}/g;

/** The key as one line that can be printed and typed again: `cell-recovery-` and 14 groups of 4 digits. */
export function formatRecoveryKey(seed: Uint8Array): string {
  const number = BigInt(`0x${Buffer.concat([seed, checksumOf(seed)]).toString("hex")}`);
  const digits = [...number.toString(32).padStart(DIGIT_COUNT, "0")].map((digit) => DIGITS[parseInt(digit, 32)]);
  return [PREFIX, ...digits.join("").match(GROUP) ?? []].join("-");
}

/**
 * Parses a recovery key and returns its seed. Lines that begin with `#`, letter case, spaces and dashes are ignored; O
 * is read as 0, and I and L as 1. Throws INVALID_ARGUMENT, which names the source `what` but never quotes the text.
 */
export function parseRecoveryKey(text: string, what: string): Uint8Array {
  const unusable = (why: string) => new CellError("INVALID_ARGUMENT", `reading the recovery key in ${what}: ${why}`);
  const word = text.replace(/^\s*#.*$/gm, "").replace(/[\s\p{Pd}\p{Cf}"'`]/gu, "").toUpperCase();
  const digits = word.replace(/^CELLRECOVERY/, "").replaceAll("O", "0").replace(/[IL]/g, "1");
  if (digits.length !== DIGIT_COUNT) {
    throw unusable(
      word.startsWith("CELLRECOVERY")
        ? `expected ${DIGIT_COUNT} letters and digits behind "${PREFIX}", found ${digits.length}`
        : `expected a line that begins with "${PREFIX}", as cell members recovery writes it`,
    );
  }
  const wrong = [...digits].findIndex((digit) => !DIGITS.includes(digit));
  if (wrong >= 0) throw unusable(`group ${Math.floor(wrong / 4) + 1} has a character that is in no key`);
  const number = [...digits].reduce((sum, digit) => sum * 32n + BigInt(DIGITS.indexOf(digit)), 0n);
  const bytes = Buffer.from(number.toString(16).padStart(2 * (RECOVERY_SEED_BYTES + CHECKSUM_BYTES), "0"), "hex");
  const seed = Uint8Array.from(bytes.subarray(0, RECOVERY_SEED_BYTES));
  if (checksumOf(seed).equals(bytes.subarray(RECOVERY_SEED_BYTES))) return seed;
  throw unusable("it has a typing error: its checksum is not right");
}

function checksumOf(seed: Uint8Array): Buffer {
  return createHash("sha256").update(PREFIX).update(seed).digest().subarray(0, CHECKSUM_BYTES);
}
