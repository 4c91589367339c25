import { CellError, jsonText } from "../../base/mod.ts";
import { assertFollows, type History, keysInForce, readHistory } from "./author_history.ts";
import { lastKeysMs } from "./compare_histories.ts";
import { HistoryError } from "./history_error.ts";
import { type HistoryLine, lineText, parseLine, type Quorum, quorumOf, signersOf } from "./history_line.ts";
import { type SigningKey, signJson } from "./record_signature.ts";
import { type RecordBody, recordText, shortKey, type Vouch } from "./registry_record.ts";
import { type ClaimedVouch, claimedVouchOf, signVouch } from "./vouch_line.ts";

/**
 * Thrown if a new record for an author's history has fewer signatures than the author requires. Other signers complete
 * `proposal` with `appendProposal`.
 */
export class SignaturesMissing extends CellError {
  constructor(readonly proposal: HistoryLine, readonly threshold: number) {
    super(
      "FAILED_PRECONDITION",
      `${proposalText(proposal)} has ${
        (claimedVouchOf(proposal) ?? proposal).signatures.length
      } of the ${threshold} signatures that it needs`,
    );
  }
}

/** A partly signed line in a few words, such as "release exchange 3" or "vouch exchange". */
export function proposalText(proposal: HistoryLine): string {
  const vouch = claimedVouchOf(proposal);
  return vouch === undefined ? recordText(proposal.record) : `vouch ${vouch.service}`;
}

/**
 * Signs a record with as many of `keys` as it needs, and returns the extended history. Without a history, `body` must
 * be the first `keys` record. Throws `SignaturesMissing`; PERMISSION_DENIED if none of the keys may sign; and
 * INVALID_ARGUMENT, naming the limit, for a record that verifiers would reject.
 */
export function appendRecord(
  history: History | undefined,
  body: RecordBody,
  keys: readonly SigningKey[],
  nowMs: number,
): History {
  // Give each `keys` record a later time than the previous one, even if the clock went back. If an author's history
  // forks, these times decide which branch wins.
  const timeMs = body.kind === "keys" && history ? Math.max(nowMs, lastKeysMs(history, 0) + 1) : nowMs;
  const json = jsonText({
    number: (history?.lines.length ?? 0) + 1,
    previous: history?.lines.at(-1)?.hash ?? null,
    time: new Date(timeMs).toISOString(),
    ...body,
  });
  return refusing(body, () => complete(history, parseLine(Buffer.from(json)), keys));
}

/** Signs a vouch, and returns the extended history. Throws like `appendRecord`. */
export function appendVouch(history: History, vouch: Vouch, keys: readonly SigningKey[], nowMs: number): History {
  return completeVouch(history, { ...vouch, signatures: [] }, keys, nowMs);
}

/**
 * Adds the signatures of `keys` to a partly signed line, and appends it. Throws like `appendRecord`, and ABORTED if the
 * history has changed since the proposal.
 */
export function appendProposal(history: History, proposal: HistoryLine, keys: readonly SigningKey[]): History {
  const { record } = proposal;
  const vouch = claimedVouchOf(proposal);
  if (record.previous !== history.lines.at(-1)!.hash) {
    throw new CellError(
      "ABORTED",
      `signing ${
        proposalText(proposal)
      }: it was made as line ${record.number}, and does not follow the history's last line, ` +
        `${history.lines.length}. Its first signer has to make it again.`,
    );
  }
  if ((vouch ?? proposal).signatures.length === 0) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `signing ${proposalText(proposal)}: it has no signature, so anybody may have written it`,
    );
  }
  if (vouch !== undefined) return completeVouch(history, vouch, keys, Date.parse(record.time));
  return refusing(record, () => complete(history, proposal, keys));
}

function completeVouch(history: History, claimed: ClaimedVouch, keys: readonly SigningKey[], nowMs: number): History {
  const quorum = keysInForce(history);
  const body = { kind: "alive" } as const;
  if (!keys.some(({ publicKey }) => quorum.keys.includes(publicKey))) throw noKey(body, quorum);
  const place = { number: history.lines.length + 1, previous: history.lines.at(-1)!.hash };
  const vouch = signVouch(claimed, { ...place, authority: history.authority }, quorum, keys);
  const line = parseLine(Buffer.from(jsonText({ ...place, time: new Date(nowMs).toISOString(), ...body, vouch })));
  // The proposal has no outer signature. With one, a released version would append it with too few inner signatures.
  if (vouch.signatures.length < quorum.threshold) throw new SignaturesMissing(line, quorum.threshold);
  return refusing(body, () => complete(history, line, keys));
}

function complete(history: History | undefined, line: HistoryLine, keys: readonly SigningKey[]): History {
  const quorum = quorumOf(line.record, history && keysInForce(history));
  const authority = history?.authority ?? quorum.keys[0]!;
  assertFollows(authority, history, line.record);
  const signatures = signaturesOf(line, quorum, keys);
  const text = lineText({ json: line.json, signatures });
  if (signatures.length < quorum.threshold) {
    throw new SignaturesMissing(parseLine(Buffer.from(text.trimEnd())), quorum.threshold);
  }
  return readHistory(authority, Buffer.concat([history?.bytes ?? new Uint8Array(), Buffer.from(text)]), history);
}

/**
 * Signs a history line with `keys`, and returns its old and new signatures. They are in the order of `quorum.keys`, and
 * limited to the threshold.
 */
function signaturesOf(line: HistoryLine, quorum: Quorum, keys: readonly SigningKey[]): string[] {
  const usable = keys.filter(({ publicKey }) => quorum.keys.includes(publicKey));
  if (usable.length === 0) throw noKey(line.record, quorum);
  const signatures = new Map(signersOf(line, quorum).map((key, index) => [key, line.signatures[index]!]));
  for (const key of usable) signatures.set(key.publicKey, signJson(line.json, key));
  return quorum.keys.flatMap((key) => signatures.get(key) ?? []).slice(0, quorum.threshold);
}

function noKey(body: RecordBody, { keys }: Quorum): CellError {
  const why = body.kind === "keys"
    ? `the key of the authority ${
      shortKey(body.authority)
    } is not on this machine. Name its file with --authority FILE.`
    : `this machine has none of the author's release keys (${keys.map(shortKey).join(", ") || "there are none"}). ` +
      "cell registry key shows its key, and the authority admits it with cell registry key add KEY.";
  return new CellError("PERMISSION_DENIED", `signing ${recordText(body)}: ${why}`);
}

function refusing(body: RecordBody, append: () => History): History {
  try {
    return append();
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    throw new CellError("INVALID_ARGUMENT", `signing ${recordText(body)}: ${error.fault}`, { cause: error });
  }
}
