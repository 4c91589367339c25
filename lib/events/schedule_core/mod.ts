/**
 * Decides when a schedule runs. It has no I/O and no clock of its own.
 *
 * **One record for each schedule** (`ScheduleRecord`), which nodes change only by compare-and-swap. It holds the time
 * spans whose occurrences have run (`covered_spans.ts`), and the unfinished runs. An event only carries a run to an
 * instance, so any node may safely publish it again: the instance's node starts an attempt only after it has recorded
 * itself as the runner.
 *
 * **An unreachable runner keeps its run**, because no other node can know whether the handler has finished. After the
 * handler's timeout the run counts as lost, and no longer blocks later runs. When the runner returns, it finishes or
 * releases the run.
 *
 * **Turned down.**
 * - A leader with a lease: renewals cost requests even while nothing is due, and its successor would still need the
 *   record.
 * - Storing only the time of the last run: if a clock jumped into next year once, the schedule would not run until
 *   then.
 *
 * **Invariants** while the record is linearizable, checked in `year_simulation.story.ts`: every claimed run finishes
 * once, no run starts early or overlaps another, and an occurrence is skipped only if the next one is also due.
 */
export { ADMIT_MS_MAX, agreedWallMs, CLOCK_SET_MS, ScheduleCore, type ScheduleView } from "./schedule_core.ts";
export { nextUncoveredMs, SPANS_MAX } from "./covered_spans.ts";
export {
  DROPPED,
  OPEN_RUNS_MAX,
  type OpenRun,
  type RunResult,
  type Schedule,
  type ScheduleRecord,
  withRun,
} from "./schedule_record.ts";
