import { MINUTE, SECOND } from "../../base/mod.ts";
import { overtimeMs } from "../../schema/mod.ts";
import { isBeforeAll, nextUncoveredMs, SLOW_MS_MAX, takeDue, withSpan } from "./covered_spans.ts";
import {
  DROPPED,
  occurrenceId,
  type OpenRun,
  type RunResult,
  type Schedule,
  type ScheduleRecord,
  withRun,
} from "./schedule_record.ts";

/**
 * The maximum time between starting to write a node's claim on a scheduled run and calling the handler. If the write
 * takes longer, the attempt does not start.
 */
export const ADMIT_MS_MAX = 8 * SECOND;
/**
 * A run counts as lost this long after its timeout. The margin over `ADMIT_MS_MAX` lets a program exit after its
 * `stop_signal`.
 */
const LOST_MS = ADMIT_MS_MAX + 7 * SECOND;
/**
 * How long a restarted agent keeps its claim on the scheduled runs that the previous agent started. They may still be
 * running, and their instances need time to reconnect.
 */
const INHERITED_MS = 10 * SECOND;
/** A clock before this time has not been set. */
export const CLOCK_SET_MS: number = Date.UTC(2025, 0);

/** The clocks and the cluster, as one node sees them. */
export interface ScheduleView {
  readonly wallMs: number;
  readonly steadyMs: number;
  /** The live nodes that have the service. */
  readonly hosts: readonly string[];
  /** The live nodes, including this node. */
  readonly live: readonly string[];
  /** Whether a local process may still be running an attempt whose call has ended. */
  readonly hasSurvivor?: boolean;
  /** False for a node that has left or was removed. */
  isMember(node: string): boolean;
}

/**
 * Returns the latest time that both this node's clock and a majority of all clocks have reached, so that one fast clock
 * cannot start a run early.
 *
 * A clock that is before the last run, or before the deploy at `sinceMs`, is ignored unless most clocks are. If this
 * node's own clock is ignored, the result is 0.
 */
export function agreedWallMs(
  ownMs: number,
  othersMs: readonly number[],
  record: ScheduleRecord | undefined,
  sinceMs: number,
): number {
  const all = [ownMs, ...othersMs.filter((ms) => ms >= CLOCK_SET_MS)].sort((a, b) => a - b);
  const passedMs = record?.covered.findLast(({ toMs }) => toMs <= all.at(-1)!)?.toMs ?? sinceMs;
  const current = all.filter((ms) => ms >= passedMs - SLOW_MS_MAX);
  const counted = 2 * current.length >= all.length ? current : all;
  return counted.includes(ownMs) ? Math.min(ownMs, counted[(counted.length - 1) >> 1]!) : 0;
}

/**
 * The state machine of one schedule on one node. The driver reads the record, and writes the result of `review` or
 * `admit` by compare-and-swap.
 */
export class ScheduleCore {
  /** The id of the run whose handler this node is calling. The driver sets it. */
  running: string | undefined;
  /** Another node's current attempt, and the monotonic time at which this node first saw it. */
  #watched = { attempt: "", sinceMs: 0 };

  constructor(private readonly self: string, private readonly startedMs: number) {}

  /**
   * Returns the updated record; undefined while this node cannot create one. `results` are the results of this node's
   * runs. The caller must keep them on disk until it has written a record that includes them.
   */
  review(
    before: ScheduleRecord | undefined,
    schedule: Schedule,
    results: readonly RunResult[],
    view: ScheduleView,
  ): ScheduleRecord | undefined {
    const settled = before && this.#settle(before, schedule, results, view);
    if (view.wallMs < CLOCK_SET_MS || !view.hosts.includes(this.self)) return settled;
    const record = withRule(settled, schedule, view.wallMs);
    const due = record.runs.every(({ isLost }) => isLost) && takeDue(record.covered, schedule.next, view.wallMs);
    if (!due) return record;
    const run = { id: occurrenceId(schedule.handler, due.atMs), atMs: due.atMs, publisher: this.self };
    return withRun({ ...record, covered: due.spans }, run);
  }

  /**
   * Decides whether this node may start the scheduled run `id`. Returns the record to write first if so, "wait" if
   * another attempt is running, and "needless" if the run's event should be deleted.
   */
  admit(record: ScheduleRecord, id: string, results: readonly RunResult[]): ScheduleRecord | "wait" | "needless" {
    const run = record.runs.find((one) => one.id === id);
    if (run === undefined || run.isLost || results.some((one) => one.id === id)) return "needless";
    const isBusy = record.runs.some((one) =>
      one.runner !== null && !one.isLost && (one !== run || one.runner !== this.self)
    );
    if (isBusy || this.running !== undefined) return "wait";
    const started = { ...run, runner: this.self, attempts: run.attempts + 1 };
    return { ...record, runs: record.runs.map((one) => one === run ? started : one) };
  }

  /** Returns the runs for which this node must publish an event. */
  toPublish({ runs }: ScheduleRecord): OpenRun[] {
    return runs.filter(({ publisher, runner }) => publisher === this.self && runner === null);
  }

  /**
   * Returns the wall-clock time at which to call `review` next; 0 while a run is unfinished. Also call `review`
   * whenever the record or the members change.
   */
  reviewAtMs(record: ScheduleRecord | undefined, schedule: Schedule, { hosts, wallMs }: ScheduleView): number {
    const isHost = hosts.includes(this.self);
    const isWatched = ({ runner, publisher, isLost }: OpenRun): boolean =>
      runner === this.self || (!isLost && (isHost || publisher === this.self));
    if (record?.runs.some(isWatched)) return 0;
    if (!isHost) return Infinity;
    if (wallMs < CLOCK_SET_MS || record?.rule !== schedule.rule || isBeforeAll(record.covered, wallMs)) {
      return CLOCK_SET_MS;
    }
    return nextUncoveredMs(record.covered, schedule.next, wallMs);
  }

  #settle(
    record: ScheduleRecord,
    { timeoutMs }: Schedule,
    results: readonly RunResult[],
    view: ScheduleView,
  ): ScheduleRecord {
    let last = results.find(({ id, error }) => id === record.last?.id && error === DROPPED) ?? record.last;
    const runs = record.runs.flatMap((run) => {
      const result = results.find(({ id }) => id === run.id);
      const isIdle = run.runner === null || (run.runner === this.self && this.running !== run.id && !view.hasSurvivor);
      if (result !== undefined && (result.error === null || isIdle)) {
        last = result;
        return [];
      }
      const adopts = !view.live.includes(run.publisher) && view.hosts.includes(this.self);
      return [{
        ...this.#followRunner(run, timeoutMs, view),
        publisher: adopts && !run.isLost ? this.self : run.publisher,
      }];
    });
    return { ...record, runs, last };
  }

  #followRunner(run: OpenRun, timeoutMs: number, { steadyMs, live, isMember, hasSurvivor }: ScheduleView): OpenRun {
    const freed = { ...run, runner: null, isLost: false };
    if (run.runner === null) return run;
    if (run.runner === this.self) {
      return this.running === run.id || hasSurvivor || steadyMs - this.startedMs < INHERITED_MS ? run : freed;
    }
    if (run.isLost) return isMember(run.runner) ? run : freed;
    const attempt = `${run.id} ${run.attempts}`;
    if (this.#watched.attempt !== attempt) this.#watched = { attempt, sinceMs: steadyMs };
    // A node that still answers lets a slow handler finish, and the next run must not start beside it.
    const runMsMax = live.includes(run.runner) ? timeoutMs + overtimeMs(timeoutMs) : timeoutMs;
    return { ...run, isLost: steadyMs - this.#watched.sinceMs > runMsMax + LOST_MS };
  }
}

/**
 * Creates a schedule's record, or updates it for a changed cron expression or time zone. Occurrences before the deploy
 * do not count as missed.
 */
function withRule(record: ScheduleRecord | undefined, { rule, sinceMs }: Schedule, wallMs: number): ScheduleRecord {
  if (record?.rule === rule && !isBeforeAll(record.covered, wallMs)) return record;
  // Trust the deploy time `sinceMs` only for a new record, because a rollback restores a release that was deployed long
  // ago.
  const isTrusted = record === undefined && sinceMs >= CLOCK_SET_MS;
  const startMs = Math.min(wallMs, isTrusted ? sinceMs : Math.max(sinceMs, wallMs - MINUTE));
  return {
    runs: [],
    last: null,
    ...record,
    rule,
    covered: withSpan(record?.covered ?? [], { fromMs: startMs, toMs: startMs }),
  };
}
