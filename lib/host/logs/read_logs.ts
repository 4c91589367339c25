import { withoutColors } from "../../base/mod.ts";
import { LineFilter } from "./line_filter.ts";
import type { LogLine } from "./log_line.ts";
import { loggedInstances } from "./log_paths.ts";
import { type LogSnapshot, recentSnapshotOf, snapshotOf } from "./log_snapshot.ts";
import { collectPages, LINES_MAX, newestFirst, searchSnapshots } from "./search_logs.ts";

const CUT_NOTE = "earlier lines are left out: one listing has at most 100,000 lines or 64 MiB";

/** Selects the lines of a log. */
export interface ReadLogsOptions {
  /** Return only this many of the newest lines, over all instances. @default LINES_MAX */
  readonly last?: number;
  /** Return only the lines at or after this time, in milliseconds since 1970. @default all */
  readonly sinceMs?: number;
  /** Return only the lines of the instance with this number. @default of all instances */
  readonly instance?: number;
}

/**
 * Returns the log lines of a service's instances, merged by time, oldest first. Each instance's lines keep their order.
 * Reads only the needed parts of the files.
 */
export function readLogs(service: string, options: ReadLogsOptions = {}): Promise<LogLine[]> {
  return mergeLast(loggedInstances(service, options.instance).values().map(snapshotOf), options);
}

/** Returns the text of an instance's last `count` lines without colours, for example to show why it exited. */
export function lastLines(instance: string, count: number): string[] {
  return newestFirst(recentSnapshotOf(instance), {}, new LineFilter({}), () => -Infinity)
    .filter((line) => line !== undefined).take(count).map(({ text }) => withoutColors(text)).toArray().reverse();
}

/** The last lines of several logs, merged by time, the oldest first. */
export async function mergeLast(
  logs: Iterable<LogSnapshot>,
  { last = LINES_MAX, sinceMs }: ReadLogsOptions,
): Promise<LogLine[]> {
  if (last === 0) return [];
  const search = { limit: last, ...sinceMs !== undefined && { since: new Date(sinceMs) } };
  return listing(await collectPages(searchSnapshots(logs, search)), last);
}

/** Returns the `last` lines of an answer. If the limits of all answers have cut it, a note replaces the first line. */
export function listing<Line extends LogLine>(
  { lines, hasMore }: { readonly lines: readonly Line[]; readonly hasMore: boolean },
  last: number,
): Line[] {
  const listed = lines.slice(Math.max(0, lines.length - last));
  const isCut = hasMore && (listed.length < last || last >= LINES_MAX);
  return isCut ? listed.with(0, { ...listed[0]!, stream: "system", text: CUT_NOTE }) : listed;
}

/** Whether a line is the note that replaces the older lines of a listing that is too long. */
export function isCutNote({ stream, text }: LogLine): boolean {
  return stream === "system" && text === CUT_NOTE;
}
