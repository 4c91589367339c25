import { expect, test } from "bun:test";
import { localTime, parsePastTime } from "./restore_time.ts";

const NOW = new Date(2026, 2, 10, 11, 0);

test.each([
  ["10:42", new Date(2026, 2, 10, 10, 42)],
  ["9:05:07", new Date(2026, 2, 10, 9, 5, 7)],
  ["23:50", new Date(2026, 2, 9, 23, 50)],
  ["5m", new Date(2026, 2, 10, 10, 55)],
  ["2026-03-01 10:42", new Date(2026, 2, 1, 10, 42)],
  ["2026-03-01T10:42:07.123Z", new Date(Date.UTC(2026, 2, 1, 10, 42, 7, 123))],
  [localTime(NOW), NOW],
])("--at %s", (text, time) => expect(parsePastTime(text, NOW)).toEqual(time));

test.each(["", "5", "25:00", "2026-02-30 10:00", "2026-03-01", "2027-01-01 10:00", "999999999999d"])(
  "--at %j is refused",
  (text) => expect(() => parsePastTime(text, NOW)).toThrow("--at"),
);
