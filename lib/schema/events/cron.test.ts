import { expect, test } from "bun:test";
import { nextOccurrenceMs } from "./cron.ts";

test.each([
  ["2027-03-28T00:00Z", "2027-03-28T01:30Z"],
  ["2027-03-28T01:10Z", "2027-03-28T01:30Z"],
  ["2027-10-31T00:00Z", "2027-10-31T00:30Z"],
  ["2027-10-31T00:30Z", "2027-11-01T01:30Z"],
])("after %s, 02:30 in Berlin is at %s", (after, next) => {
  expect(nextOccurrenceMs({ cron: "30 2 * * *", timeZone: "Europe/Berlin" }, Date.parse(after))).toBe(Date.parse(next));
});
