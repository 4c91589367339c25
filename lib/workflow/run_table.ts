import { CellError, DAY } from "../base/mod.ts";
import type { RunState } from "../schema/mod.ts";
import type { Journal } from "./journal.ts";
import type { StepView } from "./requests.ts";

/** It keeps a stored `pattern`, which a forced deploy may have cleared since the execution read it. */
const PUT_STEP = `
  INSERT INTO steps VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)
  ON CONFLICT DO UPDATE SET state = ?3, attempts = ?5, crashes = ?6, begun = ?7, ended = ?8, startedAtMs = ?9,
    dueAtMs = ?10, endedAtMs = ?11, outcome = ?12`;

/** How long a done or cancelled run is kept, and a signal whose key has no other run. A failed run stays. */
export const RETENTION_MS: number = 30 * DAY;
/** The maximum number of signals of one name that a key keeps. */
export const KEPT_SIGNALS_MAX = 1000;
/** The runs that one transaction deletes, so that calls are answered in between. */
const EXPIRED_AT_ONCE = 500;

/** The SQL condition for a run that may still go on. */
export const UNFINISHED = "state IN ('running', 'waiting', 'failed')";

/** A row of `runs`. */
export interface RunRow {
  readonly id: number;
  readonly key: string;
  readonly workflow: string;
  readonly state: RunState;
  /** How many of its executions have ended in a wait. */
  readonly pauses: number;
  readonly startedAtMs: number;
  /** In the past while it is running. Null if it has ended, or waits for a signal without a timeout. */
  readonly dueAtMs: number | null;
  readonly endedAtMs: number | null;
  /** The result or the error. */
  readonly outcome: string | null;
  readonly args: string;
}

/** A row of `steps`. */
export interface StepRow extends Omit<StepView, "error"> {
  /** Its name in the source of the release that began it, as in `WorkflowShape.steps`. Null for a library's step. */
  pattern: string | null;
  /** How often its process has ended during an attempt. */
  crashes: number;
  /** The positions of its beginning and its end among those of all steps of the run. See also `markUnhandled`. */
  begun: number;
  ended: number | null;
  /** The result, or the error of the latest attempt. */
  outcome: string | null;
}

/** A row of `signals`: one that no run has taken yet. */
export interface SignalRow {
  readonly id: number;
  readonly sentAtMs: number;
  readonly value: string;
}

/** The queries of the engine and its executions. Writes throw like `Journal.write`. */
export class RunTable {
  constructor(private readonly journal: Journal) {}

  find(workflow: string, key: string): RunRow | undefined {
    return this.journal.get("SELECT * FROM runs WHERE key = ? AND workflow = ?", key, workflow);
  }

  byId(id: number): RunRow | undefined {
    return this.journal.get("SELECT * FROM runs WHERE id = ?", id);
  }

  insert(workflow: string, key: string, args: string, nowMs: number): RunRow {
    const sql = "INSERT INTO runs VALUES (NULL, ?1, ?2, 'running', 0, ?3, ?3, NULL, NULL, ?4)";
    const id = Number(this.journal.write(sql, key, workflow, nowMs, args).lastInsertRowid);
    const times = { startedAtMs: nowMs, dueAtMs: nowMs, endedAtMs: null };
    return { id, key, workflow, state: "running", pauses: 0, ...times, outcome: null, args };
  }

  /** The runs that are due, the earliest first. */
  due(nowMs: number, limit: number): number[] {
    const sql = "SELECT id FROM runs WHERE dueAtMs <= ? ORDER BY dueAtMs LIMIT ?";
    return this.journal.all<{ id: number }>(sql, nowMs, limit).map(({ id }) => id);
  }

  /** The earliest time after `afterMs` at which a run is due. */
  nextDueAtMs(afterMs: number): number | null {
    return this.journal.get<{ at: number | null }>("SELECT min(dueAtMs) AS at FROM runs WHERE dueAtMs > ?", afterMs)!
      .at;
  }

  /** The runs of a key that are running or waiting. */
  activeOf(key: string): RunRow[] {
    return this.journal.all("SELECT * FROM runs WHERE key = ? AND endedAtMs IS NULL", key);
  }

  wake(id: number, nowMs: number): void {
    this.journal.write("UPDATE runs SET state = 'running', dueAtMs = ? WHERE id = ?", nowMs, id);
  }

  pause(id: number, pauses: number, dueAtMs: number | null): void {
    this.journal.write("UPDATE runs SET state = 'waiting', pauses = ?, dueAtMs = ? WHERE id = ?", pauses, dueAtMs, id);
  }

  end(id: number, state: RunState, outcome: string | null, nowMs: number): void {
    const sql = "UPDATE runs SET state = ?, outcome = ?, endedAtMs = ?, dueAtMs = NULL WHERE id = ?";
    this.journal.write(sql, state, outcome, nowMs, id);
  }

  stepsOf(run: number): StepRow[] {
    return this.journal.all("SELECT * FROM steps WHERE run = ?", run);
  }

  putStep(run: number, step: StepRow): void {
    const { name, state, pattern, attempts, crashes, begun, ended, startedAtMs, dueAtMs, endedAtMs, outcome } = step;
    const values = [name, state, pattern, attempts, crashes, begun, ended, startedAtMs, dueAtMs, endedAtMs, outcome];
    this.journal.write(PUT_STEP, run, ...values);
  }

  /** Marks a failed step as one that a retry of its run repeats. */
  markUnhandled(run: number, name: string): void {
    this.journal.write("UPDATE steps SET ended = NULL WHERE run = ? AND name = ?", run, name);
  }

  /** Throws RESOURCE_EXHAUSTED if the key has `KEPT_SIGNALS_MAX` of that name. */
  keepSignal(key: string, name: string, value: string, nowMs: number): void {
    const sql = "SELECT count(*) AS kept FROM signals WHERE key = ? AND name = ?";
    if (this.journal.get<{ kept: number }>(sql, key, name)!.kept >= KEPT_SIGNALS_MAX) {
      const message = `sending ${name}: this key has ${KEPT_SIGNALS_MAX} such signals that no run has waited for`;
      throw new CellError("RESOURCE_EXHAUSTED", message);
    }
    this.journal.write("INSERT INTO signals VALUES (NULL, ?, ?, ?, ?)", key, name, nowMs, value);
  }

  /** The oldest signal of a name and key. */
  firstSignal(key: string, name: string): SignalRow | undefined {
    return this.journal.get("SELECT * FROM signals WHERE key = ? AND name = ? ORDER BY id LIMIT 1", key, name);
  }

  deleteSignal(id: number): void {
    this.journal.write("DELETE FROM signals WHERE id = ?", id);
  }

  /** Deletes some of the expired runs and signals. Returns whether there were any. It writes nothing otherwise. */
  expire(nowMs: number): boolean {
    const limits = [nowMs - RETENTION_MS, EXPIRED_AT_ONCE];
    const runs = this.journal.all<RunRow>(
      "SELECT id, key FROM runs WHERE state IN ('done', 'cancelled') AND endedAtMs < ? LIMIT ?",
      ...limits,
    );
    for (const { id } of runs) {
      this.journal.write("DELETE FROM steps WHERE run = ?", id);
      this.journal.write("DELETE FROM runs WHERE id = ?", id);
    }
    // A signal that was left over from a deleted run must not reach the next run of its key.
    const isUnwanted = `NOT EXISTS (SELECT 1 FROM runs WHERE runs.key = signals.key AND ${UNFINISHED})`;
    for (const { key } of runs) this.journal.write(`DELETE FROM signals WHERE key = ? AND ${isUnwanted}`, key);
    const sql = `SELECT id FROM signals WHERE sentAtMs < ? AND ${isUnwanted} LIMIT ?`;
    const signals = this.journal.all<SignalRow>(sql, ...limits);
    for (const { id } of signals) this.deleteSignal(id);
    return runs.length + signals.length > 0;
  }
}
