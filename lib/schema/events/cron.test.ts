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

test.each([
  ["0 0 * * SAT-SUN", "0 0 * * 6,0"],
  ["0 0 * * Friday-sunday", "0 0 * * 5,6,0"],
  ["0 0 * * 3,5-1", "0 0 * * 3,5,6,0,1"],
  ["0 0 * * 7-2", "0 0 * * 0,1,2"],
  ["0 0 * * FRI-TUE/2", "0 0 * * 5,0,2"],
  ["58-1 22-3/2 * * *", "58,59,0,1 22,0,2 * * *"],
  ["0 0 30-2 NOV-FEB *", "0 0 30,31,1,2 11,12,1,2 *"],
])("the ranges of %s wrap around", (cron, listed) => {
  expect(cronProblem({ cron })).toBeUndefined();
  const occurrences = (cron: string): number[] => {
    let atMs = Date.parse("2027-03-20T00:00Z");
    return Array.from({ length: 40 }, () => atMs = nextOccurrenceMs({ cron, timeZone: "Europe/Berlin" }, atMs));
  };
  expect(occurrences(cron)).toEqual(occurrences(listed));
});

test.each([
  ["0 24-2 * * *", '"24-2" is no hour'],
  ["0 22-2/0 * * *", '"22-2/0" is no hour'],
  ["0 0 5-0 * *", '"5-0" is no day'],
  ["0 0 ? * MON", '"?" is no day'],
  ["0 0 1 SAT-SUN *", '"SAT-SUN" is no month'],
  ["0 0 * * 1,8-1", '"8-1" is no weekday'],
  ["0 0 * * SATAN-SUN", '"SATAN-SUN" is no weekday'],
  ["0 0 * * 1#2", '"1#2" is no weekday'],
])("the refusal of %s names the wrong part", (cron, why) => {
  expect(cronProblem({ cron })?.message).toContain(why);
});
