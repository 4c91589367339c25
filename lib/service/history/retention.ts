/** The rules that keep a journal small. */
import { DAY, MIB, MINUTE } from "../../base/mod.ts";
import type { HistoryEntry } from "../agent_api/mod.ts";
import { CHANGE_KINDS, type HistoryKind } from "./entry.ts";

/** The age at which an entry is dropped. */
export const AGE_MS_MAX = 90 * DAY;
/** The room for people's changes, and again for all other entries. It holds about 3,000 deploys. */
export const SHARE_BYTES_MAX = 1 * MIB;
/** The longest pause between two repeats of one entry. It exceeds the pauses of a crash loop. */
const REPEAT_MS_MAX = 15 * MINUTE;

const REPEATING: readonly string[] = ["crash", "finding-opened", "finding-closed"] satisfies HistoryKind[];

/**
 * Turns the lines of a journal into its entries. Repeats of a fault are counted, even if the numbers in their texts
 * differ. A line that equals an earlier one but for its author replaces that one.
 */
export function foldEntries(lines: readonly HistoryEntry[]): HistoryEntry[] {
  const entries: HistoryEntry[] = [];
  const latest = new Map<string, HistoryEntry>();
  for (const line of lines) {
    const { at, lastAt = at, repeats = 1, kind, node, service, release, key, text } = line;
    const isRepeating = REPEATING.includes(kind);
    const detail = isRepeating ? text.replace(/\d+/g, "") : `${at.getTime()} ${text}`;
    const identity = [kind, node, service, release, key, detail].join("\n");
    const first = latest.get(identity);
    if (first === undefined || Math.abs(at.getTime() - (first.lastAt ?? first.at).getTime()) > REPEAT_MS_MAX) {
      entries.push({ ...line });
      latest.set(identity, entries.at(-1)!);
    } else Object.assign(first, isRepeating ? { lastAt, repeats: (first.repeats ?? 1) + repeats } : line);
  }
  return entries;
}

/**
 * Returns the entries that fit. Faults never displace changes. Within each of the two shares, the most frequent kind of
 * a service or node loses its oldest entries first.
 */
export function trimEntries(entries: readonly HistoryEntry[], shareBytes: number = SHARE_BYTES_MAX): HistoryEntry[] {
  const kept = new Set<HistoryEntry>();
  for (const share of Map.groupBy(entries, ({ kind }) => CHANGE_KINDS.some((one) => one === kind)).values()) {
    const sources = Map.groupBy(share.toReversed(), ({ kind, service, node }) => `${kind} ${service ?? node}`);
    const ranked = [...sources.values()].flatMap((source) => source.map((entry, rank) => ({ entry, rank })));
    let bytes = 0;
    for (const { entry } of ranked.sort((one, other) => one.rank - other.rank)) {
      bytes += Buffer.byteLength(JSON.stringify(entry));
      if (bytes <= shareBytes) kept.add(entry);
    }
  }
  return entries.filter((entry) => kept.has(entry));
}
