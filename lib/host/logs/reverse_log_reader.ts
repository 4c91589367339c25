import { MIB } from "../../base/mod.ts";
import { type LogSegment, segmentAt } from "./log_segment.ts";
import { linesBackwards } from "./read_lines_backwards.ts";
import { type LogLine, parseLine } from "./log_line.ts";
import { logPaths } from "./log_paths.ts";

/**
 * The limits on consecutive lines without a timestamp (native output) that the reader buffers. Such lines normally get
 * the timestamp of the preceding line; beyond the limits, they get that of the following line.
 */
const NATIVE_RUN_MAX = 10_000;
const NATIVE_LENGTH_MAX = 8 * MIB;

/** Returns the existing files of an instance's log, newest first. */
export function segmentsOf(instance: string): LogSegment[] {
  const paths = logPaths(instance);
  const current = segmentAt(paths, "current");
  const old = segmentAt(paths, "old");
  // The log may have been rotated between the two checks.
  return [current, old?.inode === current?.inode ? undefined : old].filter((part) => part !== undefined);
}

/** Yields an instance's log lines in reverse file order, whatever their timestamps are. */
export function* newestFirst(instance: string, parts: readonly LogSegment[]): Generator<LogLine, void, void> {
  let laterMs = parts[0]?.modifiedMs ?? 0;
  let native: string[] = [];
  let nativeLength = 0;
  function* nativeAt(timeMs: number): Generator<LogLine, void, void> {
    for (const text of native) yield { instance, time: new Date(timeMs), stream: "native", text };
    native = [];
    nativeLength = 0;
  }
  for (const part of parts) {
    for (const line of linesBackwards(part)) {
      const { timeMs, stream, text, request } = parseLine(line);
      if (timeMs === undefined) {
        native.push(text);
        nativeLength += text.length;
        if (native.length >= NATIVE_RUN_MAX || nativeLength >= NATIVE_LENGTH_MAX) yield* nativeAt(laterMs);
        continue;
      }
      laterMs = timeMs;
      yield* nativeAt(timeMs);
      yield { instance, time: new Date(timeMs), stream, text, ...request !== undefined && { request } };
    }
  }
  // No earlier line supplies a timestamp, for example because a child has truncated the file.
  yield* nativeAt(laterMs);
}
