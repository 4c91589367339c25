import { MINUTE, shortened } from "../../base/mod.ts";
import type { ScheduleStatus } from "../../service/agent_api/mod.ts";
import type { KnownHandler } from "../core/mod.ts";
import { DROPPED, nextUncoveredMs } from "../schedule_core/mod.ts";
import type { FindingCode, KnownFinding } from "../../service/findings/mod.ts";
import type { ScheduleDriver } from "./schedule_driver.ts";

/** How long after its scheduled time a run is reported as overdue, if it is neither running nor finished. */
const OVERDUE_MS = 2 * MINUTE;
const ERROR_LENGTH_MAX = 200;

/** Returns the status of a schedule, and its problems as findings. */
export function scheduleStatus(
  { service, method, options: { cron, timeZone = "UTC" } }: Pick<KnownHandler, "service" | "method" | "options">,
  { schedule, record, problem }: Pick<ScheduleDriver, "schedule" | "record" | "problem">,
  nameOf: (node: string) => string,
  wallMs: number,
): { status: ScheduleStatus; findings: KnownFinding[] } {
  const { runs = [], last = null } = record ?? {};
  const nextMs = record?.rule === schedule.rule
    ? nextUncoveredMs(record.covered, schedule.next, wallMs)
    : schedule.next(schedule.sinceMs);
  const handler = `${service}.${method}`;
  const ofRun = (code: FindingCode, atMs: number, what: string): KnownFinding => {
    const text = `the run of ${handler} for ${new Date(atMs).toISOString().slice(0, 16)}Z ${what}`;
    return { code, service, subject: handler, text };
  };
  const findings = runs.filter(({ isLost }) => isLost).map(({ atMs, runner }): KnownFinding => {
    const node = nameOf(runner!);
    const what = `has no result, because ${node} went silent. It waits until that node returns or is removed`;
    return { ...ofRun("schedule-run-lost", atMs, what), causedBy: [node] };
  });
  if (last?.error && last.error !== DROPPED) {
    const error = shortened(last.error, ERROR_LENGTH_MAX);
    findings.push(ofRun("schedule-failed", last.atMs, `has failed: ${error}. See cell events dead`));
  }
  const waitingMs = Math.min(nextMs, ...runs.filter(({ runner }) => runner === null).map(({ atMs }) => atMs));
  if (wallMs - waitingMs > OVERDUE_MS) {
    const isRunning = runs.some(({ runner, isLost }) => runner !== null && !isLost);
    const why = problem ?? (isRunning ? "an earlier one still runs" : "see cell events");
    findings.push(ofRun("schedule-overdue", waitingMs, `is overdue: ${why}`));
  }
  const lastRun = last && { id: last.id, scheduledAt: new Date(last.atMs), error: last.error };
  const problems = findings.map(({ text }) => text);
  return { status: { handler, cron: cron!, timeZone, nextAt: new Date(nextMs), last: lastRun, problems }, findings };
}
