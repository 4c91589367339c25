import { CellError } from "../../base/mod.ts";
import { storeBestHistory } from "../authors/mod.ts";
import {
  chooseHistory,
  type History,
  HistoryError,
  type PublicKey,
  readHistory,
  type SourceResponse,
} from "../core/mod.ts";

const LINE_FEED = 10;
/** Matches the number of a record. Quotes inside JSON strings are escaped, so it cannot match there. */
const RECORD_NUMBER = /"number":\s*(\d+)/g;

/**
 * Truncates the history file in a mirror's or peer's response to its valid leading lines. An author must not sign
 * different lines in their place.
 */
export function validPart(authority: PublicKey, response: SourceResponse, known: History | undefined): SourceResponse {
  if (!(response.answer instanceof Uint8Array)) return response;
  // Cut the file before the reported line and retry until it is valid. `readHistory` checks the form of all lines
  // before any signature, so an earlier line may be invalid too.
  for (let bytes = response.answer; bytes.length > 0;) {
    try {
      readHistory(authority, bytes, known);
      return { ...response, answer: bytes };
    } catch (error) {
      if (!(error instanceof HistoryError)) throw error;
      let end = 0;
      for (let line = 1; line < (error.line ?? 1); line++) end = bytes.indexOf(LINE_FEED, end) + 1;
      bytes = bytes.subarray(0, end);
    }
  }
  return { ...response, answer: undefined };
}

/**
 * Throws DATA_LOSS if a mirror's damaged history file has more records than `known`. Other users may have read those
 * records, so signing a new one in their place would fork the history.
 */
function assertNothingUnread(file: Uint8Array, damage: string, known: History | undefined): void {
  const count = known?.lines.length ?? 0;
  if (new TextDecoder().decode(file).matchAll(RECORD_NUMBER).every(([, number]) => Number(number) <= count)) return;
  throw new CellError(
    "DATA_LOSS",
    `it ${damage}. It has records beyond the ${count} that this machine knows, so it is not replaced. Run the command ` +
      "on the machine that signed them, update cell, or restore the file with git",
  );
}

/** Stores and returns the best history among the responses, including the valid prefixes of damaged files. */
export async function adoptValidParts(
  authority: PublicKey,
  responses: readonly SourceResponse[],
): Promise<History | undefined> {
  const { history, reports } = await storeBestHistory(authority, responses);
  const damaged = responses.filter((_, index) => reports[index]!.state === "damaged");
  if (damaged.length === 0) return history;
  return (await storeBestHistory(authority, damaged.map((response) => validPart(authority, response, history))))
    .history;
}

/**
 * Describes the damage of the history file in a mirror's response, or returns undefined if it has none. Throws like
 * `assertNothingUnread`.
 */
export function damageOf(
  authority: PublicKey,
  response: SourceResponse,
  known: History | undefined,
): string | undefined {
  const { state, text } = chooseHistory(authority, known, [response]).reports[0]!;
  if (state !== "damaged" || !(response.answer instanceof Uint8Array)) return undefined;
  assertNothingUnread(response.answer, text, known);
  return text;
}
