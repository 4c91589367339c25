import { CellError, didYouMean, MINUTE } from "../../base/mod.ts";
import { noteOwnAuthor, type OwnSigner, readCarriedFile, requireHistory, signRecord } from "../authors/mod.ts";
import {
  appendProposal,
  claimedVouchOf,
  type History,
  HistoryError,
  type HistoryLine,
  parseLine,
  releasesByService,
} from "../core/mod.ts";
import { type PushedHistory, pushHistory } from "../mirror/mod.ts";

/**
 * The age of a history's last record at which the author signs an `alive` record to show that the history is current.
 * It is half a day short of a week, because the agent checks only periodically.
 */
const ALIVE_AFTER_MS = 6.5 * 24 * 60 * MINUTE;

/**
 * The inputs for appending to the user's own history in the registry: this machine's signing keys, and the mirrors to
 * push to.
 */
export interface Amendment {
  readonly signer: OwnSigner;
  /** Extra mirrors, in addition to those that the signer has pushed to before. */
  readonly mirrors: readonly string[];
}

/**
 * Applies a change to this author's history, on top of the best version that the mirrors have, and pushes it. Throws
 * like `pushHistory`.
 */
export async function amendHistory(
  { signer, mirrors }: Amendment,
  change: (current: History) => History,
): Promise<PushedHistory> {
  const { authority } = signer;
  const all = [...signer.mirrors, ...mirrors];
  const outcome = await pushHistory(authority, all, (current) => change(requireHistory(current, signer)));
  await noteOwnAuthor({ authority, mirrors: outcome.pushed });
  return outcome;
}

/**
 * Withdraws a release. If it is already withdrawn, only pushes the history. Throws NOT_FOUND, and like `signRecord`.
 */
export function withdrawRelease(
  amendment: Amendment,
  service: string,
  release: number,
  reason: string | undefined,
): Promise<PushedHistory> {
  return amendHistory(amendment, (history) => {
    const services = releasesByService(history);
    const releases = services.get(service) ?? [];
    if (release > releases.length) {
      const why = releases.length > 0
        ? `its last release is ${releases.length}`
        : `this author has published no such service.${didYouMean(service, [...services.keys()])}`;
      throw new CellError("NOT_FOUND", `withdrawing ${service} ${release}: ${why}`);
    }
    if (releases[release - 1]!.withdrawal !== undefined) return history;
    const body = { kind: "withdraw", service, release, ...(reason !== undefined && { reason }) } as const;
    return signRecord(history, body, amendment.signer);
  });
}

/**
 * Whether a history needs a new `alive` record: its last line is about a week old, or is dated so far ahead that a
 * clock was wrong.
 */
export function isAliveDue({ lines }: History, nowMs: number): boolean {
  const ageMs = nowMs - Date.parse(lines.at(-1)!.record.time);
  return Math.abs(ageMs) >= ALIVE_AFTER_MS;
}

/**
 * Signs and pushes an `alive` record, which attests that the author's history is current. With `onlyIfDue`, it signs
 * none if the history has a recent line, such as from another of the author's machines.
 */
export function signAlive(amendment: Amendment, onlyIfDue: boolean): Promise<PushedHistory> {
  return amendHistory(
    amendment,
    (history) =>
      onlyIfDue && !isAliveDue(history, Date.now())
        ? history
        : signRecord(history, { kind: "alive" }, amendment.signer),
  );
}

/**
 * Reads a partly signed line from a file. It tolerates changed line ends and tabs turned into spaces, as by email.
 * Throws INVALID_ARGUMENT.
 */
export function readProposal(file: string): HistoryLine {
  const text = readCarriedFile(file).trim();
  const end = text.lastIndexOf("}") + 1;
  try {
    return parseLine(Buffer.from(text.slice(0, end) + text.slice(end).replace(/\s+/g, "\t")));
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    throw new CellError(
      "INVALID_ARGUMENT",
      `reading ${file}: expected a proposal of publish or withdraw, but ${error.fault}`,
    );
  }
}

/**
 * Adds this machine's signature to a partly signed history line, and pushes the line if it now has enough signatures.
 * Throws like `appendProposal`.
 */
export function signProposal(amendment: Amendment, proposal: HistoryLine): Promise<PushedHistory> {
  return amendHistory(amendment, (history) => {
    const present = history.lines[proposal.record.number - 1];
    return present !== undefined && completes(present, proposal)
      ? history
      : appendProposal(history, proposal, [amendment.signer.releaseKey]);
  });
}

/** Whether a line is the result of a proposal. The JSON of a vouch changes with each signature. */
function completes(line: HistoryLine, proposal: HistoryLine): boolean {
  const claimed = claimedVouchOf(proposal);
  if (claimed === undefined) return line.json === proposal.json;
  const { signatures: _, ...vouch } = claimed;
  return line.record.kind === "alive" && Bun.deepEquals(line.record.vouch, vouch);
}
