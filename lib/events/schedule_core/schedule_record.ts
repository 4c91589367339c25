import { CellError, hashText } from "../../base/mod.ts";
import type { Occurrences, Span } from "./covered_spans.ts";

/** The maximum number of unfinished runs of a schedule. Only manual runs and lost nodes lead to more than one. */
export const OPEN_RUNS_MAX = 1000;

/** The error of a run whose event or dead letter a user has dropped. */
export const DROPPED = "it was dropped";

/** A scheduled method, as its newest release declares it. */
export interface Schedule {
  /** The id of its handler. */
  readonly handler: string;
  /** The cron expression and the time zone. */
  readonly rule: string;
  readonly next: Occurrences;
  /** The time at which the newest release was deployed. */
  readonly sinceMs: number;
  /** The longest time of one attempt. */
  readonly timeoutMs: number;
}

/** A run that has neither succeeded nor been given up. */
export interface OpenRun {
  readonly id: string;
  readonly atMs: number;
  /** The node that stores the run's event. */
  readonly publisher: string;
  /** The node that has claimed the run and may be running it. No other node starts the run. */
  readonly runner: string | null;
  readonly attempts: number;
  /** Whether the runner has reported nothing for longer than an attempt can last. */
  readonly isLost: boolean;
}

/** The result of a finished run. */
export interface RunResult {
  readonly id: string;
  readonly atMs: number;
  /** The error message; null if the run succeeded. */
  readonly error: string | null;
}

/** The state of one schedule in the whole cluster. */
export interface ScheduleRecord {
  readonly rule: string;
  readonly covered: readonly Span[];
  /** The unfinished runs, oldest first. */
  readonly runs: readonly OpenRun[];
  readonly last: RunResult | null;
}

/** The id of an occurrence, the same on every node: `cron-20270301T0300-1x2y3z`. */
export function occurrenceId(handler: string, atMs: number): string {
  const minute = new Date(atMs).toISOString().slice(0, 16).replace(/[-:]/g, "");
  return `cron-${minute}-${(hashText(handler) >>> 0).toString(36)}`;
}

/** The record with one more open run. Throws RESOURCE_EXHAUSTED. */
export function withRun(record: ScheduleRecord, run: Pick<OpenRun, "id" | "atMs" | "publisher">): ScheduleRecord {
  if (record.runs.some(({ id }) => id === run.id)) return record;
  if (record.runs.length >= OPEN_RUNS_MAX) {
    throw new CellError("RESOURCE_EXHAUSTED", `${OPEN_RUNS_MAX} runs of this schedule wait already`, {
      retryable: true,
    });
  }
  return { ...record, runs: [...record.runs, { ...run, runner: null, attempts: 0, isLost: false }] };
}
