import { MIB, withoutColors } from "../../base/mod.ts";
import type { LogSegment } from "./log_segment.ts";
import type { LogLine } from "./log_line.ts";
import { loggedInstances } from "./log_paths.ts";
import { newestFirst, segmentsOf } from "./reverse_log_reader.ts";

/**
 * The maximum number of lines in a result; `TEXT_LENGTH_MAX` limits their text. A note replaces the omitted older
 * lines.
 */
export const LINES_MAX = 100_000;
const TEXT_LENGTH_MAX = 64 * MIB;
const CUT_NOTE = "earlier lines are left out: one listing has at most 100,000 lines or 64 MiB";
/**
 * The backward search stops after this many consecutive lines that are too old. One is not enough, because the clock
 * may have jumped.
 */
const OLDER_IN_A_ROW_MAX = 10_000;

/** Selects the lines of a log. */
export interface ReadLogsOptions {
  /** Return only this many of the newest lines, over all instances. @default LINES_MAX */
  readonly last?: number;
  /** Return only the lines at or after this time, in milliseconds since 1970. @default all */
  readonly sinceMs?: number;
  /** Return only the lines at or before this time. @default all */
  readonly untilMs?: number;
  /** Return only the lines of the instance with this number. @default of all instances */
  readonly instance?: number;
}

/** A snapshot of the files of one instance's log. */
export interface LogSnapshot {
  readonly instance: string;
  readonly parts: readonly LogSegment[];
}

/**
 * Returns the log lines of a service's instances, merged by time, oldest first. Each instance's lines keep their order.
 * Reads only the needed parts of the files.
 */
export function readLogs(service: string, options: ReadLogsOptions = {}): LogLine[] {
  return mergeLast(snapshots(service, options.instance), options);
}

/** Returns the text of an instance's last `count` lines without colours, for example to show why it exited. */
export function lastLines(instance: string, count: number): string[] {
  return mergeLast([{ instance, parts: segmentsOf(instance) }], { last: count }).map(({ text }) => withoutColors(text));
}

/** Returns snapshots of the logs of a service's instances, or of the instance with this number. */
export function snapshots(service: string, number?: number): LogSnapshot[] {
  return loggedInstances(service, number).map((instance) => ({ instance, parts: segmentsOf(instance) }));
}

/** The last lines of several logs, merged by time, the oldest first. */
export function mergeLast(
  logs: readonly LogSnapshot[],
  { last, sinceMs, untilMs = Infinity }: ReadLogsOptions,
): LogLine[] {
  const cursors = logs.map(({ instance, parts }) => {
    const lines = newestFirst(instance, parts).filter(({ time }) => time.getTime() <= untilMs);
    return new Cursor(sinceMs === undefined ? lines : since(lines, sinceMs));
  });
  const found: LogLine[] = [];
  let length = 0;
  const countMax = Math.min(last ?? LINES_MAX, LINES_MAX);
  while (found.length < countMax && length < TEXT_LENGTH_MAX) {
    const newest = newestOf(cursors);
    if (newest === undefined) break;
    found.push(newest.line!);
    length += newest.line!.text.length;
    newest.advance();
  }
  const isCut = (found.length < countMax || countMax === LINES_MAX) && newestOf(cursors) !== undefined;
  if (isCut) found.push({ ...found.pop()!, stream: "system", text: CUT_NOTE });
  return found.reverse();
}

/** Whether a line is the note that replaces the older lines of a listing that is too long. */
export function isCutNote({ stream, text }: LogLine): boolean {
  return stream === "system" && text === CUT_NOTE;
}

/** The position of the merge in one log. */
class Cursor {
  line: LogLine | undefined;

  constructor(private readonly lines: Iterator<LogLine, void, void>) {
    this.advance();
  }

  advance(): void {
    const next = this.lines.next();
    this.line = next.done === true ? undefined : next.value;
  }
}

/**
 * Returns the cursor with the newest line. A tie goes to the last instance, so that the reversed result is in instance
 * order.
 */
function newestOf(cursors: readonly Cursor[]): Cursor | undefined {
  let newest: Cursor | undefined;
  for (const cursor of cursors) {
    if (cursor.line === undefined) continue;
    if (newest === undefined || cursor.line.time >= newest.line!.time) newest = cursor;
  }
  return newest;
}

function* since(lines: Iterable<LogLine>, sinceMs: number): Generator<LogLine, void, void> {
  let older = 0;
  for (const line of lines) {
    if (line.time.getTime() >= sinceMs) {
      older = 0;
      yield line;
    } else if (++older >= OLDER_IN_A_ROW_MAX) return;
  }
}
