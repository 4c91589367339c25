import { expect, test } from "bun:test";
import { formatExactDuration } from "./format_exact_duration.ts";
import { parseDurationMs } from "./parse_duration.ts";

test.each(["250 ms", "1 s", "1.5 s", "90 s", "90 min", "36 h", "365 d"])("%s is printed as it was typed", (text) => {
  expect(formatExactDuration(parseDurationMs(text)!)).toBe(text);
});
