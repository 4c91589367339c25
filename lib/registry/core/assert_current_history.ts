import { CellError, MINUTE } from "../../base/mod.ts";
import type { History } from "./author_history.ts";
import type { HistoryChoice, SourceReport } from "./choose_history.ts";
import { type PublicKey, shortKey } from "./registry_record.ts";

/**
 * How far in the future a record in an author's history may be dated. A later date would make the history look fresh
 * for too long.
 */
const CLOCK_SKEW_MS_MAX = 24 * 60 * MINUTE;

/** The conditions that a history must meet to be installed from. */
export interface FreshnessTerms {
  readonly nowMs: number;
  /** The maximum age of the history's last line. Infinity for no limit. */
  readonly maxAgeMs: number;
  /** The author's name in messages. @default the short key */
  readonly author?: string | undefined;
  /**
   * Whether this machine signs for the author. A mirror may then lag simply because a push skipped it. @default false
   */
  readonly isOwn?: boolean;
}

/**
 * Returns the chosen history if it is safe to install from. One source that has it outweighs all bad sources. If no
 * source answers, the stored history is used. Throws DATA_LOSS for a fork, a rollback, damage or a stale history, and
 * UNAVAILABLE if there is no history at all.
 */
export function assertCurrent(authority: PublicKey, choice: HistoryChoice, terms: FreshnessTerms): History {
  const { history, isSplit, reports } = choice;
  const attempt = `reading the history of ${terms.author ?? shortKey(authority)}`;
  const isConfirmed = !isSplit && reports.some(({ state }) => state === "current");
  const refused = isConfirmed ? [] : reports.filter((report) => isRefusal(report, terms));
  if (isSplit || refused.length > 0) {
    const isForked = isSplit || refused.some(({ state }) => state === "forked");
    const advice = isForked ? ". A release key may be stolen; its author ends that with cell registry key revoke" : "";
    throw new CellError("DATA_LOSS", `${attempt}: ${refused.map(refusalText).join("; ")}${advice}`);
  }
  if (history === undefined) {
    const why = reports.length === 0 ? "no mirror is known, and no peer has it" : reports.map(reportText).join("; ");
    throw new CellError("UNAVAILABLE", `${attempt}: ${why}. Name a mirror with --mirror.`);
  }
  const staleness = stalenessOf(history, terms);
  if (staleness === undefined) return history;
  const asked = reports.map(({ source }) => source.name).join(", ") || "nobody";
  throw new CellError("DATA_LOSS", `${attempt}: ${staleness}. Asked: ${asked}.`);
}

/**
 * Returns a warning for each source that is not current. A peer that lacks the history or is unreachable is normal, and
 * gets none.
 */
export function warningsOf({ reports }: HistoryChoice): string[] {
  return reports.filter(({ source, state }) =>
    state !== "current" && (source.kind === "mirror" || (state !== "lacks" && state !== "unreachable"))
  ).map(reportText);
}

/**
 * Whether a source's state is a reason to refuse the history. A peer has only what it last installed, so its shorter
 * history is not a rollback.
 */
function isRefusal({ source, state }: SourceReport, { isOwn }: FreshnessTerms): boolean {
  if (state === "damaged" || state === "forked") return true;
  return source.kind === "mirror" && ((state === "lags" && !isOwn) || state === "overruled");
}

function refusalText(report: SourceReport): string {
  return reportText(report) + (report.state === "lags" ? " that this machine has seen, which is a rollback" : "");
}

function reportText({ source, text }: SourceReport): string {
  return `${source.name} ${text}`;
}

/** Says why `[registry] max_age` refuses a history; undefined if it does not. */
export function stalenessOf(
  { lines }: History,
  { nowMs, maxAgeMs }: Pick<FreshnessTerms, "nowMs" | "maxAgeMs">,
): string | undefined {
  if (maxAgeMs === Infinity) return undefined;
  const { time } = lines.at(-1)!.record;
  const ageMs = nowMs - Date.parse(time);
  if (ageMs < -CLOCK_SKEW_MS_MAX) {
    return `its last line is dated ${time}, in the future, so [registry] max_age cannot be checked. A clock is wrong`;
  }
  if (ageMs <= maxAgeMs) return undefined;
  return `it is frozen: its last line, of ${time}, is older than [registry] max_age in node.toml allows`;
}
