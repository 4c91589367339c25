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

/** The key of the entries about a move or a failover. */
export function moveKey(from: string, to: string): string {
  return `move ${from} ${to}`;
}

/** Merges the nodes' entries, oldest first. A node that did or saw a thing twice has met two events. */
export function mergeHistories(histories: readonly NodeHistory[]): TimelineEntry[] {
  const reports = histories.flatMap(({ node, entries }) => entries.map((entry) => ({ ...entry, witness: node })));
  const events: Report[][] = [];
  const latest = new Map<string, Report[]>();
  const latestOfNode = new Map<string | undefined, Report[]>();
  const latestOfWitness = new Map<string, Report>();
  for (const report of reports.sort(byTime)) {
    const key = eventKey(report);
    const isOfNode = report.kind.startsWith("node-");
    const event = report.key === undefined ? undefined : latest.get(key);
    // A loss separates two starts, and a return two losses. Only a goodbye may be noticed after the next start.
    const isOver = isOfNode && report.kind !== "node-stopped" && event !== latestOfNode.get(report.node);
    const previous = latestOfWitness.get(report.witness);
    latestOfWitness.set(report.witness, report);
    if (event !== undefined && !isOver && belongsTo(event, report, previous)) event.push(report);
    else {
      events.push([report]);
      latest.set(key, events.at(-1)!);
      // A move back separates two moves in the same direction.
      const [, from, to] = report.key?.match(/^move (\S+) (\S+)$/) ?? [];
      if (from && to) latest.delete(eventKey({ ...report, key: moveKey(to, from) }));
      if (isOfNode) latestOfNode.set(report.node, events.at(-1)!);
    }
  }
  return explainReturns(events.map(lineOf).sort(byTime), histories.map(({ node }) => node));
}

/** Tells a broken network from a power cut, for the `asked` nodes: those would have recorded their start. */
function explainReturns(lines: readonly TimelineEntry[], asked: readonly string[]): TimelineEntry[] {
  const lost = new Set<string>();
  return lines.map((line) => {
    const { kind, node = "", text } = line;
    if (kind === "node-lost" && asked.includes(node)) lost.add(node);
    if (kind === "node-started" || kind === "node-stopped") lost.delete(node);
    if (kind !== "node-back" || !lost.delete(node)) return line;
    return { ...line, text: `${text} without a restart: the network was cut, or a machine stalled` };
  });
}

function eventKey({ service, key, kind }: HistoryEntry): string {
  // The opening and the closing of a finding have the same key.
  return [service, key, kind === "finding-closed"].join();
}

/** `previous` is the preceding report of the same witness. */
function belongsTo(event: readonly Report[], report: Report, previous: Report | undefined): boolean {
  // A node that has recorded something since its return was already running, so this start is a later one.
  if (report.kind === "node-started" && previous !== undefined && byTime(previous, event[0]!) > 0) return false;
  return byTime(report, event[0]!) <= SAME_EVENT_MS_MAX &&
    !event.some(({ witness, isObserved }) => witness === report.witness && isObserved === report.isObserved);
}

/** Prefers the words of the node that took part. */
function lineOf(event: readonly Report[]): TimelineEntry {
  const best = event.find(({ isObserved }) => !isObserved) ?? event[0]!;
  const { key: _key, isObserved: _isObserved, witness: _witness, ...entry } = best;
  const lengthMs = lengthOf(best, event);
  const seenBy = [...new Set(event.map(({ witness }) => witness))].sort();
  return { ...entry, ...lengthMs !== undefined && { lengthMs }, seenBy };
}

/** Takes the longest, since a node may notice the beginning late. A node that shut down knows it exactly. */
function lengthOf(best: Report, event: readonly Report[]): number | undefined {
  if (best.kind === "node-started" && best.lengthMs !== undefined) return best.lengthMs;
  const lengths = event.flatMap(({ lengthMs }) => lengthMs ?? []);
  return lengths.length === 0 ? undefined : Math.max(...lengths);
}
