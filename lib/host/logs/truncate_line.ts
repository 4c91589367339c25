import { KIB } from "../../base/mod.ts";
import { LINE_BYTES_MAX } from "./log_line.ts";

/**
 * Returns the line from `start` to `end` of a message. A line longer than `LINE_BYTES_MAX` bytes is truncated and ends
 * with a note; its remainder is never scanned.
 */
export function truncateLine(message: string, start: number, end: number): string {
  const length = end - start;
  if (length * 3 <= LINE_BYTES_MAX) return message.slice(start, end);
  // A character has at least one byte, so encoding this many characters is enough.
  const bytes = Buffer.from(message.slice(start, Math.min(end, start + LINE_BYTES_MAX + 1)));
  if (bytes.length <= LINE_BYTES_MAX) return message.slice(start, end);
  let kept = LINE_BYTES_MAX;
  // Do not cut inside a character: UTF-8 continuation bytes are 10xxxxxx.
  while ((bytes[kept]! & 0xc0) === 0x80) kept--;
  return `${bytes.toString("utf8", 0, kept)} [cut at ${LINE_BYTES_MAX / KIB} KiB]`;
}
