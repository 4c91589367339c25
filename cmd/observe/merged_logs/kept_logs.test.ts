import { expect, test } from "bun:test";
import { DAY } from "../../../lib/base/mod.ts";
import { localTime } from "../../options/time.ts";
import { KeptLogs } from "./kept_logs.ts";

const day = (number: number): Date => new Date(number * DAY);

/** The notes after one answer of a node for each of `beginnings`. */
function notes(sinceDay: number, beginnings: [log: string, day: number, isCut: boolean][], hasMore = false): string[] {
  const kept = new KeptLogs(day(sinceDay));
  for (const [log, number, isCut] of beginnings) kept.add({ hasMore, beginnings: [{ log, time: day(number), isCut }] });
  return kept.notes();
}

test("a log that reaches back far enough, or an answer that stops at its limit, needs no note", () => {
  expect(notes(5, [["web", 2, true], ["web", 9, false]])).toEqual([]);
  expect(notes(5, [["web", 2, false], ["db", 9, false]])).toEqual([]);
  expect(notes(5, [["web", 9, true]], true)).toEqual([]);
});

test("a young log begins with its first line on any node", () => {
  expect(notes(5, [["web", 8, false], ["db", 7, false]])).toEqual([`the kept log begins at ${localTime(day(7))}`]);
});

test("a log that has lost lines begins where the last node has all, even if another has older ones", () => {
  expect(notes(5, [["web", 1, false], ["web", 8, true], ["web", 6, true], ["db", 1, true]]))
    .toEqual([`the kept log of web begins at ${localTime(day(8))}: older lines were removed`]);
});
