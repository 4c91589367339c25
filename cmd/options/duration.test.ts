import { expect, test } from "bun:test";
import { durationWithin, formatDuration, formatMicros, parseDuration } from "./duration.ts";

test("a duration is refused with examples, or with the bound that it breaks", () => {
  expect(parseDuration("1h30m")).toBe(5_400_000);
  expect(() => parseDuration("5")).toThrow('expected a duration such as 500ms, 2s or 1h30m, found "5"');
  expect(() => parseDuration("30d")).toThrow('expected at most 24 d 20 h, found "30d"');
  expect(() => durationWithin(3000, 9000)("2s")).toThrow('expected at least 3 s, found "2s"');
});

test("spans of time are shown with the two units that matter", () => {
  const cases: [number, string][] = [
    [12.4, "12 ms"],
    [1000, "1 s"],
    [59_999, "59 s"],
    [200_000, "3 m 20 s"],
    [18_600_000, "5 h 10 m"],
    [1_051_200_000, "12 d 4 h"],
  ];
  for (const [durationMs, text] of cases) expect(formatDuration(durationMs)).toBe(text);
});

test("latencies are shown with three digits, and those below a microsecond to ten nanoseconds", () => {
  const cases: [number, string][] = [
    [0.095, "0.10 us"],
    [0.5, "0.50 us"],
    [0.8449, "0.84 us"],
    [8.312, "8.31 us"],
    [41.26, "41.3 us"],
    [999, "999 us"],
    [4200, "4.20 ms"],
    [1_500_000, "1.50 s"],
  ];
  for (const [micros, text] of cases) expect(formatMicros(micros)).toBe(text);
});
