import { KIB } from "../../base/mod.ts";
import { type LogSegment, readSegment } from "./log_segment.ts";
import { LineBuffer } from "./line_buffer.ts";

const BLOCK_BYTES = 64 * KIB;
const NEWLINE = 10;

/** Lazily yields the lines of a file from last to first, including an unfinished last line. */
export function* linesBackwards(part: LogSegment): Generator<string, void, void> {
  const line = new LineBuffer();
  let isAtEnd = true;
  for (let position = part.sizeBytes; position > 0;) {
    const length = Math.min(BLOCK_BYTES, position);
    position -= length;
    const block = readSegment(part, position, length);
    // The file was removed or truncated. Only the oldest lines are missed.
    if (block === undefined || block.length < length) return;
    let end = length;
    for (let newline = block.lastIndexOf(NEWLINE); newline !== -1; newline = lastNewlineBefore(block, newline)) {
      line.prepend(block.subarray(newline + 1, end));
      end = newline;
      if (!isAtEnd || !line.isEmpty) yield line.take();
      isAtEnd = false;
    }
    line.prepend(block.subarray(0, end));
  }
  if (!line.isEmpty) yield line.take();
}

function lastNewlineBefore(block: Uint8Array, index: number): number {
  return index === 0 ? -1 : block.lastIndexOf(NEWLINE, index - 1);
}
