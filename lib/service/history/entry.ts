import { DAY, HOUR, MINUTE, SECOND } from "../../base/mod.ts";
import type { HistoryEntry, HistoryQuery } from "../agent_api/mod.ts";

/** The kinds of entries about the changes that people make. */
export const CHANGE_KINDS = ["deploy", "rollback", "undone", "secret", "change", "upgrade", "access"] as const;

/** The kinds that this version records. `--json` prints them, so they never change. */
export type HistoryKind =
  | typeof CHANGE_KINDS[number]
  | "refusal"
  | "crash"
  | "lease-lost"
  | "move"
  | "failover"
  | "node-stopped"
  | "node-started"
  | "node-lost"
  | "node-back"
  | "finding-opened"
  | "finding-closed";

/** An entry as its source creates it. */
export interface KnownEntry extends HistoryEntry {
  kind: HistoryKind;
}

const SHORT_HASH_LENGTH = 7;

/** Applies a query to entries that are sorted by time. */
export function selectEntries<Entry extends HistoryEntry>(entries: readonly Entry[], query: HistoryQuery): Entry[] {
  const { since, until, entriesMax = Infinity } = query;
  const selected = entries.filter(({ service, at, lastAt = at }) =>
    (service === undefined || service === (query.service ?? service)) && lastAt >= (since ?? lastAt) &&
    at <= (until ?? at)
  );
  return selected.slice(Math.max(0, selected.length - entriesMax));
}

/** An entry in words, without its time, node and service. The caller escapes the text. */
export function describeEntry({ kind, text, user, commit, lengthMs, repeats, at, lastAt = at }: HistoryEntry): string {
  const measure = kind.startsWith("node-") ? "away for" : kind === "finding-closed" ? "lasted" : "took";
  return [
    text,
    user && ` by ${user}`,
    commit && `, commit ${commit.hash.slice(0, SHORT_HASH_LENGTH)}`,
    commit?.isDirty && " with uncommitted changes",
    commit && `: ${commit.subject}`,
    lengthMs !== undefined && ` (${measure} ${formatLength(lengthMs)})`,
    repeats && ` (${repeats} times in ${formatLength(lastAt.getTime() - at.getTime())})`,
  ].filter(Boolean).join("");
}

/** A measured length of time: `4.2 s`, `95 s`, `17 min`, `3.5 h`. */
export function formatLength(lengthMs: number): string {
  const units = [["d", DAY], ["h", HOUR], ["min", MINUTE]] as const;
  const [name, unitMs] = units.find(([, unitMs]) => lengthMs >= 2 * unitMs) ?? ["s", SECOND];
  const count = Math.max(0, lengthMs) / unitMs;
  return `${Number(count.toFixed(count < 10 ? 1 : 0))} ${name}`;
}

/** Orders entries from the oldest to the newest. */
export function byTime(one: HistoryEntry, other: HistoryEntry): number {
  return one.at.getTime() - other.at.getTime();
}
