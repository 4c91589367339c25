import { MINUTE, shortened } from "../../base/mod.ts";
import type { ScheduleStatus } from "../../service/agent_api/mod.ts";
import type { KnownHandler } from "../core/mod.ts";
import { DROPPED, nextUncoveredMs } from "../schedule_core/mod.ts";
import type { ScheduleDriver } from "./schedule_driver.ts";

/** How long after its scheduled time a run is reported as overdue, if it is neither running nor finished. */
const OVERDUE_MS = 2 * MINUTE;
const ERROR_LENGTH_MAX = 200;

/** Returns the status of a schedule, for `cell events` and `cell health`. */
export function scheduleStatus(
  { service, method, options: { cron, timeZone = "UTC" } }: Pick<KnownHandler, "service" | "method" | "options">,
  { schedule, record, problem }: Pick<ScheduleDriver, "schedule" | "record" | "problem">,
  nameOf: (node: string) => string,
  wallMs: number,
): ScheduleStatus {
  const { runs = [], last = null } = record ?? {};
  const nextMs = record?.rule === schedule.rule
    ? nextUncoveredMs(record.covered, schedule.next, wallMs)
    : schedule.next(schedule.sinceMs);
  const handler = `${service}.${method}`;
  const ofRun = (atMs: number): string => `the run of ${handler} for ${new Date(atMs).toISOString().slice(0, 16)}Z`;
  const problems = runs.filter(({ isLost }) => isLost).map(({ atMs, runner }) =>
    `${ofRun(atMs)} has no result, because ${
      nameOf(runner!)
    } went silent. It waits until that node returns or is removed`
  );
  if (last?.error && last.error !== DROPPED) {
    problems.push(`${ofRun(last.atMs)} has failed: ${shortened(last.error, ERROR_LENGTH_MAX)}. See cell events dead`);
  }
  const waitingMs = Math.min(nextMs, ...runs.filter(({ runner }) => runner === null).map(({ atMs }) => atMs));
  if (wallMs - waitingMs > OVERDUE_MS) {
    const isRunning = runs.some(({ runner, isLost }) => runner !== null && !isLost);
    problems.push(
      `${ofRun(waitingMs)} is overdue: ${problem ?? (isRunning ? "an earlier one still runs" : "see cell events")}`,
    );
  }
  const lastRun = last && { id: last.id, scheduledAt: new Date(last.atMs), error: last.error };
  return { handler, cron: cron!, timeZone, nextAt: new Date(nextMs), last: lastRun, problems };
}
