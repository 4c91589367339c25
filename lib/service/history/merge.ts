import { MINUTE } from "../../base/mod.ts";
import type { HistoryEntry } from "../agent_api/mod.ts";
import { byTime } from "./entry.ts";

/** Nodes record one event within this time. Their clocks differ, and each looks for findings once a minute. */
const SAME_EVENT_MS_MAX = 2 * MINUTE;

/** One line of the timeline. */
export interface TimelineEntry extends Omit<HistoryEntry, "key" | "isObserved"> {
  /** The nodes that have recorded it, sorted. */
  seenBy: string[];
}

/** The entries of one node. */
export interface NodeHistory {
  readonly node: string;
  readonly entries: readonly HistoryEntry[];
}

type Report = HistoryEntry & { readonly witness: string };

/** Merges the nodes' entries, oldest first. Two entries of one node are always two events. */
export function mergeHistories(histories: readonly NodeHistory[]): TimelineEntry[] {
  const reports = histories.flatMap(({ node, entries }) => entries.map((entry) => ({ ...entry, witness: node })));
  const events: Report[][] = [];
  const latest = new Map<string, Report[]>();
  for (const report of reports.sort(byTime)) {
    const key = `${report.service} ${report.key}`;
    const event = report.key === undefined ? undefined : latest.get(key);
    if (event !== undefined && belongsTo(event, report)) event.push(report);
    else {
      events.push([report]);
      latest.set(key, events.at(-1)!);
    }
  }
  return events.map(lineOf).sort(byTime);
}

function belongsTo(event: readonly Report[], report: Report): boolean {
  return byTime(report, event[0]!) <= SAME_EVENT_MS_MAX && event.every(({ witness }) => witness !== report.witness);
}

/** Prefers the words of the node that took part. After a power cut, only the others know how long it was away. */
function lineOf(event: readonly Report[]): TimelineEntry {
  const best = event.find(({ isObserved }) => !isObserved) ?? event[0]!;
  const { key: _key, isObserved: _isObserved, witness: _witness, ...entry } = best;
  const lengthMs = [best, ...event].find((report) => report.lengthMs !== undefined)?.lengthMs;
  return { ...entry, ...lengthMs !== undefined && { lengthMs }, seenBy: event.map(({ witness }) => witness).sort() };
}
