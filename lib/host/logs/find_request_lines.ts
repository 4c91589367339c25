import { LOG_BYTES_MAX } from "./log_file.ts";
import { type LogLine, parseLine } from "./log_line.ts";
import { logsOf } from "./log_paths.ts";
import { type LogSegment, readSegment } from "./log_segment.ts";
import { LineBuffer } from "./line_buffer.ts";
import { segmentsOf } from "./reverse_log_reader.ts";

/** The search covers this much of a file's end. Only a writer that bypasses the rotation makes a longer file. */
const SEARCHED_BYTES_MAX = 4 * LOG_BYTES_MAX;
const NEWLINE = 10;

/**
 * Yields the lines that carry a request's id or have it in their text, log by log, oldest first. It searches all logs
 * of `service`, which may be `ALL_SERVICES`, and parses only the lines that match.
 */
export async function* findRequestLines(service: string, id: string): AsyncGenerator<LogLine, void, void> {
  for (const instance of logsOf(service)) {
    for (const part of segmentsOf(instance).reverse()) {
      for (const line of linesWith(part, id)) {
        const { timeMs = part.modifiedMs, ...rest } = parseLine(line);
        yield { instance, time: new Date(timeMs), ...rest };
      }
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
}

function* linesWith(part: LogSegment, text: string): Generator<string, void, void> {
  const length = Math.min(part.sizeBytes, SEARCHED_BYTES_MAX);
  const read = readSegment(part, part.sizeBytes - length, length);
  if (read === undefined) return;
  const bytes = Buffer.from(read.buffer, read.byteOffset, read.length);
  const line = new LineBuffer();
  for (let at = bytes.indexOf(text); at !== -1;) {
    const newline = bytes.indexOf(NEWLINE, at);
    const end = newline === -1 ? bytes.length : newline;
    line.append(bytes.subarray(bytes.lastIndexOf(NEWLINE, at) + 1, end));
    yield line.take();
    at = bytes.indexOf(text, end);
  }
}
