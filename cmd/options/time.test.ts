import { expect, test } from "bun:test";
import { timeText } from "../events/delayed.ts";
import { localTime, parsePastTime, parseTimeRange } from "./time.ts";

const NOW = new Date(2026, 2, 10, 11, 0);

test.each([
  ["10:42", new Date(2026, 2, 10, 10, 42)],
  ["9:05:07", new Date(2026, 2, 10, 9, 5, 7)],
  ["23:50", new Date(2026, 2, 9, 23, 50)],
  ["5m", new Date(2026, 2, 10, 10, 55)],
  ["2026-03-01 10:42", new Date(2026, 2, 1, 10, 42)],
  ["2026-03-01T10:42:07.123Z", new Date(Date.UTC(2026, 2, 1, 10, 42, 7, 123))],
  [localTime(NOW), NOW],
  [timeText(NOW), NOW],
  [timeText(NOW, "America/Port-au-Prince"), NOW],
  ["Now", NOW],
  ["24:00", new Date(2026, 2, 10)],
  ["2026-03-01", new Date(2026, 2, 1)],
  [" Yesterday ", new Date(2026, 2, 9)],
  ["2pm", new Date(2026, 2, 9, 14)],
  ["12 AM", new Date(2026, 2, 10)],
  ["12:30pm", new Date(2026, 2, 9, 12, 30)],
  ["yesterday at noon", new Date(2026, 2, 9, 12)],
  ["tuesday", new Date(2026, 2, 10)],
  ["Wednesday", new Date(2026, 2, 4)],
  ["sunday 2pm", new Date(2026, 2, 8, 14)],
  ["monday 9 am", new Date(2026, 2, 9, 9)],
  ["10:42 friday", new Date(2026, 2, 6, 10, 42)],
  ["2am yesterday", new Date(2026, 2, 9, 2)],
  ["9 Mar 02:00:07", new Date(2026, 2, 9, 2, 0, 7)],
  ["3 Sept 02:00:07", new Date(2025, 8, 3, 2, 0, 7)],
  ["Mar 09 02:00:07", new Date(2026, 2, 9, 2, 0, 7)],
  ["March 3", new Date(2026, 2, 3)],
  ["May 3, 2024 2pm", new Date(2024, 4, 3, 14)],
  ["3 May 2024", new Date(2024, 4, 3)],
  ["1 h 10 m AGO", new Date(2026, 2, 10, 9, 50)],
])("--at %s", (text, time) => expect(parsePastTime(text, NOW)).toEqual(time));

test.each(["", "5", "25:00", "2026-02-30 10:00", "2027-01-01 10:00", "999999999999d"])(
  "--at %j is refused",
  (text) => expect(() => parsePastTime(text, NOW)).toThrow("--at"),
);

test.each(["13pm", "0am", "10:60", "utc", "today 5", "today 2pm", "30 Feb", "3 months", "1/3/2026", "2pm Mars/Base"])(
  "--since %j is refused",
  (since) => expect(() => parseTimeRange({ since }, NOW)).toThrow("--since: "),
);

test.each([
  "2026-03-01T10:42Z",
  "2026-03-01 10:42 UTC",
  "2026-03-01t16:12:00.000000000001+0530",
  "2026-03-01 05:42:00 -05:00",
  "2026-03-01 11:42:00 +0100 CET",
  "2026-03-01 10:42:00,000 UTC",
  "20260301T1042",
  "20260301T104200.000Z",
  "2026-03-01T10-42-00.000",
  "2026-03-01T10-42-00-000Z",
])("%s is the same in every zone", (text) => expect(parsePastTime(text, NOW)).toEqual(new Date("2026-03-01T10:42Z")));

test.each([
  ["23:00", "02:00", "03-09T23:00", "03-10T02:00"],
  ["10:00", "noon", "03-10T10:00", "03-10T12:00"],
  ["2026-03-01 23:00", "2am", "03-01T23:00", "03-02T02:00"],
  ["23:00", "2026-03-02 02:00", "03-01T23:00", "03-02T02:00"],
  ["yesterday", "02:00", "03-09T00:00", "03-10T02:00"],
  ["yesterday", "yesterday", "03-09T00:00", "03-09T23:59:59.999"],
  ["02:00:07", "02:00:07", "03-10T02:00:07", "03-10T02:00:07.999"],
  ["2h", "1h", "03-10T09:00", "03-10T10:00"],
])("--since %s --until %s", (since, until, first, last) => {
  const range = { since: new Date(`2026-${first}`), until: new Date(`2026-${last}`) };
  expect(parseTimeRange({ since, until }, NOW)).toEqual(range);
});

test.each([
  ["2025-03-30 Europe/Berlin", "03-29T23:00", "03-30T21:59:59.999"],
  ["2025-03-30 02:30 Europe/Berlin", "03-30T01:30", "03-30T01:30"],
  ["2025-10-26 02:30 Europe/Berlin", "10-26T00:30", "10-26T01:30"],
  ["2025-09-07 America/Santiago", "09-07T04:00", "09-08T02:59:59.999"],
])("a range covers all of %s, when the clocks change", (text, first, last) => {
  const range = { since: new Date(`2025-${first}Z`), until: new Date(`2025-${last}Z`) };
  expect(parseTimeRange({ since: text, until: text }, NOW)).toEqual(range);
});

test("a range may be open or begin at any age, but not end before it begins", () => {
  expect(parseTimeRange({}, NOW)).toEqual({});
  expect(parseTimeRange({ until: "2pm" }, NOW)).toEqual({ until: new Date(2026, 2, 9, 14) });
  expect(parseTimeRange({ since: "999999999999d" }, NOW)).toEqual({ since: new Date(0) });
  expect(() => parseTimeRange({ since: "1h", until: "2h" }, NOW)).toThrow("is before --since");
});

test("a local time is refused if TZ is a rule that the runtime takes for UTC", () => {
  const script = `import { parsePastTime } from "./time.ts";
    console.log(parsePastTime("2020-03-01 10:42 +09:00").toISOString());
    parsePastTime("2020-03-01 10:42");`;
  const { stdout, stderr } = Bun.spawnSync([process.execPath, "-e", script], {
    cwd: import.meta.dir,
    env: { TZ: "JST-9" },
  });
  expect(stdout.toString()).toBe("2020-03-01T01:42:00.000Z\n");
  expect(stderr.toString()).toContain("TZ=JST-9 names no time zone");
});
