import { KIB } from "../../base/mod.ts";

/** The maximum length of a log line. Both writers and readers truncate longer lines. */
export const LINE_BYTES_MAX = 64 * KIB;

/**
 * The source of a log line. "stdout" and "stderr": the user's code. "system": a message of the node about the instance.
 * "native": a child process, native code or the crashing runtime, which write to the file directly.
 */
export type LogStream = "stdout" | "stderr" | "system" | "native";

/** One line of a log. */
export interface LogLine {
  /** The instance id, such as "hello@2", or the name of a service that runs once, such as the agent. */
  readonly instance: string;
  /**
   * The time at which the line was written. Native output gets the time of the previous line, or else of the next line,
   * or else of the file.
   */
  readonly time: Date;
  readonly stream: LogStream;
  /** The raw text without its newline. Escape control characters before printing it on a terminal. */
  readonly text: string;
}

/** How the streams are marked in the file. */
const MARKS = { stdout: "o", stderr: "e", system: "s" } as const;
const STREAMS: { readonly [mark: string]: LogStream } = { o: "stdout", e: "stderr", s: "system" };

/** The fixed length of a line's prefix, such as "2026-11-21T12:00:00.123Z o ". */
export const PREFIX_LENGTH = 27;
const PREFIX = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z) ([oes]) /;

/** Returns the prefix of a log line: its timestamp and the letter of its stream. */
export function linePrefix(timeMs: number, stream: keyof typeof MARKS): string {
  return `${timeText(timeMs)} ${MARKS[stream]} `;
}

/** Parses a line of a log file. Native output has no prefix, so its time is undefined. */
export function parseLine(line: string): { timeMs: number | undefined; stream: LogStream; text: string } {
  const match = PREFIX.exec(line);
  const timeMs = match === null ? NaN : Date.parse(match[1]!);
  if (match === null || Number.isNaN(timeMs)) return { timeMs: undefined, stream: "native", text: line };
  return { timeMs, stream: STREAMS[match[2]!]!, text: line.slice(PREFIX_LENGTH) };
}

let textMs = NaN;
let text = "";

/** Formats a timestamp. The last result is cached, because the lines of a burst share their timestamps. */
function timeText(timeMs: number): string {
  if (timeMs !== textMs) {
    text = new Date(timeMs).toISOString();
    textMs = timeMs;
  }
  return text;
}
