import { type History, readHistory, sharedLines } from "./author_history.ts";
import { compareHistories, type Relation } from "./compare_histories.ts";
import { HistoryError } from "./history_error.ts";
import type { PublicKey } from "./registry_record.ts";

/**
 * Identifies a source of histories. A mirror is a configured git repository. A peer is any node that may have a copy,
 * possibly outdated.
 */
export interface SourceName {
  /** The source's name in messages: the mirror's address as written, or a name such as "node pi". */
  readonly name: string;
  readonly kind: "mirror" | "peer";
}

/** The answer of a mirror or peer: the author's history file, undefined if it has none, or the error of the request. */
export interface SourceResponse {
  readonly source: SourceName;
  readonly answer: Uint8Array | undefined | Error;
}

/** How one source's history compares with the chosen history. */
export interface SourceReport {
  readonly source: SourceName;
  readonly state: "current" | "lags" | "overruled" | "forked" | "damaged" | "lacks" | "unreachable";
  /** The description for messages, phrased to follow the source's name. */
  readonly text: string;
}

/**
 * The outcome of comparing the copies of an author's history from all mirrors and peers with the locally stored one.
 */
export interface HistoryChoice {
  /** The chosen history: the stored one or a better one. Undefined if there is neither. */
  readonly history: History | undefined;
  /**
   * Whether the sources offer diverging histories, and neither a `keys` record of the author nor the locally stored
   * history decides between them.
   */
  readonly isSplit: boolean;
  readonly reports: readonly SourceReport[];
}

/** Chooses among the stored history and those offered. The order of the responses does not matter. */
export function chooseHistory(
  authority: PublicKey,
  stored: History | undefined,
  responses: readonly SourceResponse[],
  read: typeof readHistory = readHistory,
): HistoryChoice {
  let checked = stored;
  const readings = responses.map(({ answer }): History | Error | undefined => {
    if (!(answer instanceof Uint8Array)) return answer;
    try {
      const history = read(authority, answer, checked);
      if (history.lines.length > (checked?.lines.length ?? 0)) checked = history;
      return history;
    } catch (error) {
      if (error instanceof HistoryError) return error;
      throw error;
    }
  });
  const valid = readings.filter((reading): reading is History => reading !== undefined && !(reading instanceof Error));
  const candidates = valid.filter((history) => stored === undefined || isBetter(compareHistories(history, stored)));
  const best = candidates.find((history) => candidates.every((other) => isAtLeast(compareHistories(history, other))));
  const history = best ?? stored;
  const isSplit = best === undefined && candidates.length > 0;
  const reports = responses.map(({ source }, index): SourceReport => {
    const reading = readings[index];
    if (reading === undefined) return { source, state: "lacks", text: "has nothing of this author" };
    if (reading instanceof HistoryError) return { source, state: "damaged", text: `is damaged: ${reading.message}` };
    if (reading instanceof Error) return { source, state: "unreachable", text: `did not answer: ${reading.message}` };
    return { source, ...standing(reading, isSplit ? forkOf(reading, candidates) ?? history ?? reading : history!) };
  });
  return { history, isSplit, reports };
}

function isBetter(relation: Relation): boolean {
  return relation === "ahead" || relation === "overrules";
}

function isAtLeast(relation: Relation): boolean {
  return relation === "same" || isBetter(relation);
}

function forkOf(history: History, candidates: readonly History[]): History | undefined {
  return candidates.find((other) => compareHistories(history, other) === "forked");
}

function standing(offered: History, counting: History): Omit<SourceReport, "source"> {
  const divergesAt = sharedLines(offered, counting) + 1;
  switch (compareHistories(offered, counting)) {
    case "behind":
      return { state: "lags", text: `lags: it has ${offered.lines.length} of ${counting.lines.length} lines` };
    case "overruled":
      return { state: "overruled", text: `has lines that the authority has struck out, from line ${divergesAt} on` };
    case "forked":
      return {
        state: "forked",
        text: `has a fork: another line ${divergesAt}, which the authority has not signed last`,
      };
    default:
      return { state: "current", text: `has all ${offered.lines.length} lines` };
  }
}
