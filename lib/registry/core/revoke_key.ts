import { CellError, jsonText } from "../../base/mod.ts";
import { type History, parseHistory } from "./author_history.ts";
import { lastKeysMs } from "./compare_histories.ts";
import { lineText } from "./history_line.ts";
import { type SigningKey, signJson } from "./record_signature.ts";
import { type KeysBody, type PublicKey, type RegistryRecord, shortKey } from "./registry_record.ts";
import { signVouch } from "./vouch_line.ts";

/** The parameters for revoking a stolen key. */
export interface Revocation {
  readonly stolen: PublicKey;
  /**
   * The number of the last line of the author's history that stays valid. Later releases and withdrawals are cancelled.
   */
  readonly lastKept: number;
  /** The release keys after the revocation. */
  readonly next: KeysBody;
  readonly authorityKey: SigningKey;
  /**
   * A temporary key that signs again the lines of the author's history that stay valid, so that their original signers
   * need not take part.
   */
  readonly passingKey: SigningKey;
  readonly nowMs: number;
}

/** The number of the line that first admitted a key. Throws NOT_FOUND if none did. */
export function admissionOf({ lines }: History, key: PublicKey): number {
  const line = lines.find(({ record }) => record.kind === "keys" && record.keys.includes(key));
  if (line !== undefined) return line.record.number;
  throw new CellError(
    "NOT_FOUND",
    `${shortKey(key)} has never been a release key of this author, or is revoked already`,
  );
}

/**
 * Returns a history that overrules every branch that the stolen key has signed or will sign. A thief can fork at any
 * line since the key was added, and only a `keys` line at the fork point decides a fork. So the new history forks at
 * the line that added the key. The kept releases follow with their numbers, packages and times, so lock files stay
 * valid.
 */
export function revokeKey(history: History, revocation: Revocation): History {
  const { stolen, lastKept, next, authorityKey, passingKey } = revocation;
  const shared = history.lines.slice(0, admissionOf(history, stolen) - 1);
  const texts = shared.map(lineText);
  let previous = shared.at(-1)?.hash ?? null;
  const append = (record: Omit<RegistryRecord, "number" | "previous">, key: SigningKey): void => {
    const place = { number: texts.length + 1, previous };
    const json = jsonText({ ...place, ...record, ...place });
    const text = lineText({ json, signatures: [signJson(json, key)] });
    texts.push(text);
    previous = Bun.SHA256.hash(text.slice(0, -1), "hex");
  };
  const timeMs = Math.max(revocation.nowMs, lastKeysMs(history, 0) + 1);
  const passing: KeysBody = { ...next, keys: [passingKey.publicKey], threshold: 1 };
  append({ time: new Date(timeMs).toISOString(), ...passing }, authorityKey);
  for (const { record, json } of history.lines.slice(shared.length, lastKept)) {
    // Copy the record from its JSON, which preserves fields that only later versions know.
    if (record.kind === "release" || record.kind === "withdraw") append(JSON.parse(json), passingKey);
    // Keep the vouches too. Without the line that ended a vouch, an earlier one would count again.
    if (record.kind === "alive" && record.vouch !== undefined) {
      const place = { authority: history.authority, number: texts.length + 1, previous };
      const body = { ...record, vouch: signVouch({ ...record.vouch, signatures: [] }, place, passing, [passingKey]) };
      append(body, passingKey);
    }
  }
  append({ time: new Date(timeMs + 1).toISOString(), ...next }, authorityKey);
  return parseHistory(history.authority, Buffer.from(texts.join("")));
}

/**
 * Whether a revocation rewrote the history before the line with this number. It recognizes the two `keys` lines of
 * `revokeKey`, whose times are one millisecond apart.
 */
export function isAfterRevocation({ lines }: History, number: number): boolean {
  const keys = lines.map(({ record }) => record).filter(({ kind }) => kind === "keys");
  return keys.slice(1).some((next, at) =>
    keys[at]!.number < number && Date.parse(next.time) - Date.parse(keys[at]!.time) === 1
  );
}
