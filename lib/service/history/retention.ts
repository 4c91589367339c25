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

const REPEATING: readonly string[] = ["crash", "lease-lost", "finding-opened", "refusal"] satisfies HistoryKind[];

/**
 * Turns the lines of a journal into its entries. Repeats of a fault are counted, even if the numbers and ids in their
 * texts differ. A finding that soon opens again keeps only its last closing. A line that equals an earlier one but for
 * its author replaces that one.
 */
export function foldEntries(lines: readonly HistoryEntry[]): HistoryEntry[] {
  const entries = new Set<HistoryEntry>();
  const latest = new Map<string, HistoryEntry>();
  const closings = new Map<string | undefined, HistoryEntry>();
  for (const line of lines) {
    const { at, lastAt = at, repeats = 1, kind, key } = line;
    const entry = { ...line };
    const identity = identityOf(line);
    const first = latest.get(identity);
    if (kind === "finding-closed") {
      entries.add(entry);
      closings.set(key, entry);
    } else if (first === undefined || Math.abs(at.getTime() - (first.lastAt ?? first.at).getTime()) > REPEAT_MS_MAX) {
      entries.add(entry);
      latest.set(identity, entry);
    } else {
      Object.assign(first, REPEATING.includes(kind) ? { lastAt, repeats: (first.repeats ?? 1) + repeats } : line);
      if (closings.has(key)) entries.delete(closings.get(key)!);
    }
  }
  return [...entries];
}

function identityOf({ at, kind, node, service, release, key, isObserved, text, user }: HistoryEntry): string {
  const detail = REPEATING.includes(kind) ? key ?? text.replace(/[\da-f]{4,}|\d+/gi, "0") : `${at.getTime()} ${text}`;
  return [kind, node, service, release, isObserved, detail, kind === "refusal" && user].join("\n");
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
