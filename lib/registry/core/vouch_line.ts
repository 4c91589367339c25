/**
 * A vouch stands in an `alive` line, because released versions reject a new kind of line. Such a line has one
 * signature, so the vouch carries signatures of its own inside the JSON: as many as a release needs.
 */
import { CellError, jsonText, setBounded, tolerating } from "../../base/mod.ts";
import { HistoryError } from "./history_error.ts";
import { type HistoryLine, type Quorum, SIGNATURE, signersOf } from "./history_line.ts";
import { parseVouch } from "./parse_record.ts";
import { KEYS_MAX } from "./record_limits.ts";
import { type SigningKey, signJson, VOUCH_LABEL } from "./record_signature.ts";
import type { KeysRecord, PublicKey, RecordPlace, Vouch } from "./registry_record.ts";

/** The maximum number of remembered verdicts. A stored history is parsed often, and a verification takes milliseconds. */
const VERDICTS_MAX = 4096;

/** A vouch as a line states it. Its signatures may be too few, or wrong. */
export interface ClaimedVouch extends Vouch {
  readonly signatures: readonly string[];
}

/** The place to which a vouch's signatures bind it, so that a single signer cannot repeat an ended vouch. */
export interface VouchPlace extends Omit<RecordPlace, "time"> {
  readonly authority: PublicKey;
}

/** Verdicts by the hash of the line, which covers the authority and the keys in force. */
const verdicts = new Map<string, boolean>();

/** The vouch that an `alive` line states, unverified. Undefined if it has none, or a malformed one. */
export function claimedVouchOf({ record, json }: HistoryLine): ClaimedVouch | undefined {
  if (record.kind !== "alive") return undefined;
  const field: unknown = JSON.parse(json).vouch;
  const vouch = parseVouch(field);
  const signatures: unknown = Object(field).signatures;
  const isList = Array.isArray(signatures) && signatures.length <= KEYS_MAX &&
    signatures.every((one) => typeof one === "string" && SIGNATURE.test(one));
  return vouch && isList ? { ...vouch, signatures } : undefined;
}

/**
 * Gives a line's record its `vouch`, which is undefined unless the inner signatures are valid. They are verified at the
 * first read: a stranger's file, whose lines are parsed before they are checked, must not cause that work.
 */
export function withVouch(line: HistoryLine, authority: PublicKey, inForce: KeysRecord | undefined): HistoryLine {
  const claimed = claimedVouchOf(line);
  if (claimed === undefined || inForce === undefined) return line;
  const { signatures, ...vouch } = claimed;
  const isValid = (): boolean =>
    signatures.length === inForce.threshold &&
    vouchSigners(claimed, { ...line.record, authority }, inForce) !== undefined;
  const record = {
    ...line.record,
    kind: "alive" as const,
    get vouch(): Vouch | undefined {
      if (!verdicts.has(line.hash)) setBounded(verdicts, line.hash, isValid(), VERDICTS_MAX);
      return verdicts.get(line.hash) ? vouch : undefined;
    },
  };
  return { ...line, record };
}

/**
 * Adds the signatures of those `keys` that belong to the quorum, up to its threshold. Throws INVALID_ARGUMENT if an
 * earlier signature is wrong.
 */
export function signVouch(
  claimed: ClaimedVouch,
  place: VouchPlace,
  quorum: Quorum,
  keys: readonly SigningKey[],
): ClaimedVouch {
  const signers = vouchSigners(claimed, place, quorum);
  if (signers === undefined) {
    throw new CellError("INVALID_ARGUMENT", `signing vouch ${claimed.service}: no release key has signed this vouch`);
  }
  const byKey = new Map(signers.map((key, index) => [key, claimed.signatures[index]!]));
  for (const key of keys) byKey.set(key.publicKey, signJson(signedText(claimed, place), key, VOUCH_LABEL));
  return { ...claimed, signatures: quorum.keys.flatMap((key) => byKey.get(key) ?? []).slice(0, quorum.threshold) };
}

function vouchSigners(claimed: ClaimedVouch, place: VouchPlace, quorum: Quorum): PublicKey[] | undefined {
  const signed = { json: signedText(claimed, place), signatures: claimed.signatures };
  return tolerating(HistoryError, () => signersOf(signed, quorum, VOUCH_LABEL));
}

function signedText({ service, host, until }: Vouch, { authority, number, previous }: VouchPlace): string {
  return jsonText([authority, number, previous, service, host, until]);
}
