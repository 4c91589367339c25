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
  /** The id of the HTTP request during which the line was written. */
  readonly request?: string;
}

/** The first line after a rotation that has dropped lines. */
export const LOSS_NOTE = "earlier lines are missing: the agent did not archive them in time";
/** The beginning of the line that stands for a file of the archive that cannot be read. */
export const DAMAGE_NOTE = "lines are missing here: this file is damaged: ";

/** Whether a line says that lines are missing. */
export function isGapNote({ stream, text }: LogLine): boolean {
  return stream === "system" && (text === LOSS_NOTE || text.startsWith(DAMAGE_NOTE));
}

/** The number of hex digits in the id of an HTTP request. */
export const REQUEST_ID_LENGTH = 16;
const REQUEST_ID = /^[0-9a-f]{16}$/;
const NO_REQUEST = "-".repeat(REQUEST_ID_LENGTH);
const REQUEST_MARK = "\trequest=";
/** The length of the suffix with which a line names its request. */
export const SUFFIX_LENGTH: number = REQUEST_MARK.length + REQUEST_ID_LENGTH;

/** Whether text has the form of a request's id. */
export function isRequestId(text: string): boolean {
  return REQUEST_ID.test(text);
}

/**
 * Returns a line's text with the suffix for `request`, and its newline. Without a request, text that itself ends like a
 * suffix gets an empty one, so that it is read back unchanged.
 */
export function endLine(text: string, request?: string): string {
  if (request === undefined && idInSuffix(text) === undefined) return `${text}\n`;
  return `${text}${REQUEST_MARK}${request ?? NO_REQUEST}\n`;
}

function idInSuffix(text: string): string | undefined {
  if (!text.endsWith(REQUEST_MARK, text.length - REQUEST_ID_LENGTH)) return undefined;
  const id = text.slice(-REQUEST_ID_LENGTH);
  return id === NO_REQUEST || isRequestId(id) ? id : undefined;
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
export function parseLine(line: string): { timeMs: number | undefined } & Omit<LogLine, "instance" | "time"> {
  const match = PREFIX.exec(line);
  const timeMs = match === null ? NaN : Date.parse(match[1]!);
  if (match === null || Number.isNaN(timeMs)) return { timeMs: undefined, stream: "native", text: line };
  const stream = STREAMS[match[2]!]!;
  const request = idInSuffix(line);
  if (request === undefined) return { timeMs, stream, text: line.slice(PREFIX_LENGTH) };
  return { timeMs, stream, text: line.slice(PREFIX_LENGTH, -SUFFIX_LENGTH), ...request !== NO_REQUEST && { request } };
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
