import { periodicYield } from "../base/mod.ts";
import { withoutSecrets } from "../host/logs/mod.ts";
import { parseWorkflows } from "../schema/mod.ts";
import type { Engine } from "./engine.ts";
import { findMisfits, forgetLackingSteps } from "./misfits.ts";
import type { RunFilter, RunRequests, RunView, StepView } from "./requests.ts";
import { type RunRow, type StepRow, UNFINISHED } from "./run_table.ts";
import { decodeError } from "./values.ts";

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
  return {
    async runs(filter, limit) {
      const [where, values] = conditionOf(filter);
      const runs = journal.all<RunRow>(`SELECT * FROM runs WHERE ${where} ORDER BY id DESC LIMIT ?`, ...values, limit);
      const views = runs.map((run) => runView(run, table.stepsOf(run.id), filter.key !== undefined));
      await journal.saved();
      return views;
    },
    runSummary() {
      const failed = "FROM runs WHERE state = 'failed' AND endedAtMs IS NOT NULL";
      const last = journal.get<RunRow>(`SELECT * ${failed} ORDER BY endedAtMs DESC LIMIT 1`);
      return {
        running: engine.running,
        dueAtMs: table.nextDueAtMs(-Infinity),
        failed: journal.get<{ count: number }>(`SELECT count(*) AS count ${failed}`)!.count,
        lastFailed: last === undefined ? null : runView(last, table.stepsOf(last.id), false),
      };
    },
    retryRuns(filter) {
      const condition = filter.key === undefined ? "state = 'failed'" : "state IN ('failed', 'cancelled')";
      return change(filter, condition, (run) => retry(engine, run));
    },
    cancelRuns: (filter) => change(filter, UNFINISHED, ({ id }) => engine.cancel(id)),
    async runMisfits(workflows, isAccepted) {
      const misfits = findMisfits(engine, parseWorkflows(workflows), isAccepted);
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

function runView(run: RunRow, stored: StepRow[], hasSteps: boolean): RunView {
  const { workflow, key, state, startedAtMs, endedAtMs } = run;
  const steps = stored.sort((a, b) => a.begun - b.begun);
  return {
    workflow,
    key,
    state,
    startedAtMs,
    endedAtMs,
    dueAtMs: state === "waiting" ? run.dueAtMs : null,
    step: steps.at(-1)?.name ?? null,
    error: messageOf(state === "failed" ? run.outcome : null),
    ...hasSteps && { steps: steps.map(stepView) },
  };
}

function stepView({ name, state, attempts, startedAtMs, endedAtMs, dueAtMs, outcome }: StepRow): StepView {
  return {
    name,
    state,
    attempts,
    startedAtMs,
    endedAtMs,
    dueAtMs,
    error: messageOf(state === "done" ? null : outcome),
  };
}

function messageOf(error: string | null): string | null {
  return error === null ? null : withoutSecrets(decodeError(error).message).toWellFormed();
}
