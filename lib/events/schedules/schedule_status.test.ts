import { expect, test } from "bun:test";
import { HOUR, MINUTE } from "../../base/mod.ts";
import { CRON_EVENT, handlingOf } from "../../schema/mod.ts";
import { scheduleStatus } from "./schedule_status.ts";

test("a schedule is overdue two minutes after its time, with the reason", () => {
  const handler = { service: "shop", method: "report", options: handlingOf({ on: CRON_EVENT, cron: "@hourly" }) };
  const schedule = { handler: "", rule: "", next: () => HOUR, sinceMs: 0, timeoutMs: MINUTE };
  const problemsAt = (wallMs: number): string[] =>
    scheduleStatus(handler, { schedule, record: undefined, problem: "no store" }, String, wallMs).status.problems;
  expect(problemsAt(HOUR + MINUTE)).toEqual([]);
  expect(problemsAt(HOUR + 3 * MINUTE)).toEqual(["the run of shop.report for 1970-01-01T01:00Z is overdue: no store"]);
});
