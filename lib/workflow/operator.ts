import { periodicYield } from "../base/mod.ts";
import { withoutSecrets } from "../host/logs/mod.ts";
import { parseWorkflows } from "../schema/mod.ts";
import type { Engine } from "./engine.ts";
import { findMisfits, forgetLackingSteps } from "./misfits.ts";
import type { RunFilter, RunRequests, RunView, StepView } from "./requests.ts";
import { type RunRow, UNFINISHED } from "./run_table.ts";
import { decodeError } from "./values.ts";

/** The queries for views. They leave out arguments and results, each of which may have megabytes. */
const RUN_VIEW = `
  SELECT workflow, key, state, startedAtMs, endedAtMs, iif(state = 'waiting', dueAtMs, NULL) AS dueAtMs,
    (SELECT name FROM steps WHERE run = id ORDER BY begun DESC LIMIT 1) AS step,
    iif(state = 'failed', outcome, NULL) AS error
  FROM runs WHERE id = ?`;
const STEP_VIEWS = `
  SELECT name, state, attempts, startedAtMs, endedAtMs, dueAtMs, iif(state = 'done', NULL, outcome) AS error
  FROM steps WHERE run = ? ORDER BY begun`;

/** Answers an operator's requests. */
export function operatorRequests(engine: Engine): RunRequests {
  const { journal, table } = engine;
  const change = async (filter: RunFilter, condition: string, action: (run: RunRow) => void): Promise<number> => {
    const [where, values] = conditionOf(filter);
    const ids = journal.all<{ id: number }>(`SELECT id FROM runs WHERE ${where} AND ${condition}`, ...values);
    const pause = periodicYield();
    let count = 0;
    for (const { id } of ids) {
      // The run may have changed during a pause.
      const run = journal.get<RunRow>(`SELECT * FROM runs WHERE id = ? AND ${condition}`, id);
      if (run !== undefined) count += (action(run), 1);
      await pause();
    }
    await journal.saved();
    return count;
  };
  const runView = (id: number): RunView => withMessage(journal.get<RunView>(RUN_VIEW, id)!);
  const stepViews = (id: number): StepView[] => journal.all<StepView>(STEP_VIEWS, id).map(withMessage);
  return {
    async runs(filter, limit) {
      const [where, values] = conditionOf(filter);
      // An index has the ids, so SQLite sorts the ended runs without reading them.
      const sql = `SELECT id FROM runs WHERE ${where} ORDER BY id DESC LIMIT ?`;
      const views = journal.all<{ id: number }>(sql, ...values, limit)
        .map(({ id }) => ({ ...runView(id), ...filter.key !== undefined && { steps: stepViews(id) } }));
      await journal.saved();
      return views;
    },
    runSummary() {
      const failed = "FROM runs WHERE state = 'failed' AND endedAtMs IS NOT NULL";
      const last = journal.get<{ id: number }>(`SELECT id ${failed} ORDER BY endedAtMs DESC LIMIT 1`);
      return {
        running: engine.running,
        dueAtMs: table.nextDueAtMs(-Infinity),
        failed: journal.get<{ count: number }>(`SELECT count(*) AS count ${failed}`)!.count,
        lastFailed: last === undefined ? null : runView(last.id),
      };
    },
    retryRuns(filter) {
      const condition = filter.key === undefined ? "state = 'failed'" : "state IN ('failed', 'cancelled')";
      return change(filter, condition, (run) => retry(engine, run));
    },
    cancelRuns: (filter) => change(filter, UNFINISHED, ({ id }) => engine.cancel(id)),
    async runMisfits(workflows, isAccepted) {
      const misfits = await findMisfits(engine, parseWorkflows(workflows), isAccepted);
      await journal.saved();
      return misfits;
    },
  };
}

/** Resumes a run, with new attempts for the failed steps that its workflow has not handled. */
function retry(engine: Engine, { id, workflow }: RunRow): void {
  const { journal } = engine;
  journal.write("DELETE FROM steps WHERE run = ? AND state = 'failed' AND ended IS NULL", id);
  journal.write("UPDATE steps SET crashes = 0 WHERE run = ?", id);
  forgetLackingSteps(engine, id, engine.options.workflows.get(workflow)?.shape);
  const resumed = "state = 'running', dueAtMs = ?, endedAtMs = NULL, outcome = NULL";
  journal.write(`UPDATE runs SET ${resumed} WHERE id = ?`, Date.now(), id);
  engine.scanAt(Date.now());
}

function conditionOf(filter: RunFilter): [sql: string, values: string[]] {
  const given = (["key", "workflow", "state"] as const).filter((column) => typeof filter[column] === "string");
  // With this, SQLite can use the index of the ended runs.
  const isEnded = ["done", "failed", "cancelled"].includes(filter.state ?? "") ? "endedAtMs IS NOT NULL" : "TRUE";
  return [[isEnded, ...given.map((column) => `${column} = ?`)].join(" AND "), given.map((column) => filter[column]!)];
}

/** Turns a row of `RUN_VIEW` or `STEP_VIEWS` into its view. */
function withMessage<View extends { error: string | null }>(row: View): View {
  return { ...row, error: row.error === null ? null : withoutSecrets(decodeError(row.error).message).toWellFormed() };
}
