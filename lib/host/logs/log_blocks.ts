/** Finds lines in the bytes of a log. It works in blocks, between which a caller can let other work run. */
import { KIB } from "../../base/mod.ts";
import { decodeLine } from "./line_buffer.ts";
import type { LineFilter } from "./line_filter.ts";
import { type LogLine, parseLine, PREFIX_LENGTH } from "./log_line.ts";

const BLOCK_BYTES = 64 * KIB;
/** How far a line of native output looks for a line with a time. */
const LOOK_BYTES_MAX = 256 * KIB;
const NEWLINE = 10;
const STAMPS = /(?:^|\n)(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z) [oes] /g;
/** The offset of the "Z" in a line's prefix. */
const ZONE_AT = 23;

/** Whole lines of one log. The last may lack its newline. */
export interface Chunk {
  readonly instance: string;
  readonly bytes: Buffer;
  /** The time of native output that follows no line with a time. */
  readonly fallbackMs: number;
}

/** A range of whole lines in a chunk. */
export interface Block {
  readonly start: number;
  readonly end: number;
}

/** Divides whole lines into blocks, and yields the last block first. */
export function* blocksBackwards(bytes: Buffer): Generator<Block, void, void> {
  for (let end = bytes.length; end > 0;) {
    const start = end <= BLOCK_BYTES ? 0 : bytes.lastIndexOf(NEWLINE, end - BLOCK_BYTES) + 1;
    yield { start, end };
    end = start;
  }
}

/** Yields the times of the lines that have one. */
export function timesIn(bytes: Buffer): IteratorObject<number, undefined> {
  return bytes.toString("latin1").matchAll(STAMPS).map(([, stamp]) => Date.parse(stamp!)).filter(Number.isFinite);
}

/** Returns the first time among the first lines, if they have one. */
export function firstTimeIn(bytes: Buffer): number | undefined {
  return timeAt(bytes, 0) ?? timesIn(bytes.subarray(0, LOOK_BYTES_MAX)).next().value;
}

/** Returns the lines of a block that pass a filter, in their order. It parses only the filter's candidates. */
export function linesIn({ instance, bytes, fallbackMs }: Chunk, { start, end }: Block, filter: LineFilter): LogLine[] {
  const block = bytes.subarray(start, end);
  const nextCandidate = filter.candidatesIn(block, instance);
  const lines: LogLine[] = [];
  let knownMs = fallbackMs;
  let knownUpTo = Math.max(0, start - LOOK_BYTES_MAX);
  // The first line of a chunk is always a candidate, because it may be the note about lost lines.
  for (let at = start === 0 ? 0 : nextCandidate(0); at !== -1 && at < block.length;) {
    const from = at === 0 ? 0 : block.lastIndexOf(NEWLINE, at - 1) + 1;
    const newline = block.indexOf(NEWLINE, at);
    const to = newline === -1 ? block.length : newline;
    const { timeMs, ...rest } = parseLine(decodeLine(block.subarray(from, to)));
    knownMs = timeMs ?? lastTimeIn(bytes, knownUpTo, start + from) ?? knownMs;
    knownUpTo = start + to;
    const line = { instance, time: new Date(knownMs), ...rest };
    if (filter.passes(line)) lines.push(line);
    at = nextCandidate(to + 1);
  }
  return lines;
}

function lastTimeIn(bytes: Buffer, start: number, end: number): number | undefined {
  const range = bytes.subarray(start, end);
  for (let at = range.lastIndexOf("Z "); at >= ZONE_AT; at = range.lastIndexOf("Z ", at - 1)) {
    const timeMs = timeAt(bytes, start + at - ZONE_AT);
    if (timeMs !== undefined) return timeMs;
  }
  return undefined;
}

function timeAt(bytes: Buffer, at: number): number | undefined {
  if (at > 0 && bytes[at - 1] !== NEWLINE) return undefined;
  return parseLine(bytes.toString("latin1", at, at + PREFIX_LENGTH)).timeMs;
}
