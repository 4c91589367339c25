import { expect, test } from "bun:test";
import { cronProblem, nextOccurrenceMs } from "./cron.ts";

test.each([
  ["2027-03-28T00:00Z", "2027-03-28T01:30Z"],
  ["2027-03-28T01:10Z", "2027-03-28T01:30Z"],
  ["2027-10-31T00:00Z", "2027-10-31T00:30Z"],
  ["2027-10-31T00:30Z", "2027-11-01T01:30Z"],
])("after %s, 02:30 in Berlin is at %s", (after, next) => {
  expect(nextOccurrenceMs({ cron: "30 2 * * *", timeZone: "Europe/Berlin" }, Date.parse(after))).toBe(Date.parse(next));
});

test("each time that summer time skips runs an hour later", () => {
  let atMs = Date.parse("2027-03-14T00:00Z");
  const next = (): number => atMs = nextOccurrenceMs({ cron: "15,45 2 * * *", timeZone: "America/New_York" }, atMs);
  expect([next(), next(), next()]).toEqual(
    ["2027-03-14T07:15Z", "2027-03-14T07:45Z", "2027-03-15T06:15Z"].map(Date.parse),
  );
});

test("a step beyond its field is refused", () => {
  for (const cron of ["*/90 * * * *", "0 */36 * * *", "0 0 */45 * *"]) {
    expect(cronProblem({ cron })?.message).toContain("has a step");
  }
  expect(cronProblem({ cron: "*/60 */24 * * *" })).toBeUndefined();
});
