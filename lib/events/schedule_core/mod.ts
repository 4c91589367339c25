/**
 * Decides when a schedule runs. It has no I/O and no clock of its own.
 *
 * **One record for each schedule** (`ScheduleRecord`), which nodes change only by compare-and-swap. It holds the times that have
 * had their run (`covered_spans.ts`), and the runs that are not over. An event only carries a run to an instance, so any node may
 * publish it again: the instance's node starts an attempt only after it has entered itself in the record as the runner.
 *
 * **A runner that goes silent keeps its run.** Nobody else can tell whether the handler has finished. After the handler's timeout
 * the run counts as lost, and holds up no later one. The runner ends or frees it when it returns.
 *
 * **Turned down.**
 * - A leader with a lease: it costs requests all night, and its successor would still need the record.
 * - Only the time of the last run: one jump of a clock into next year would silence the schedule until then.
 *
 * **Invariants** while the record is linearizable, checked in `year_simulation.test.ts`: every claimed run finishes once, none
 * starts early or beside another, and an occurrence is left out only if the next one is due too.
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
