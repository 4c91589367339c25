import { answerWithin, CellError, HOUR, jsonText, Notifier, SECOND, succeeds, toCellError } from "../base/mod.ts";
import { KEY_LENGTH_MAX, type RunState } from "../schema/mod.ts";
import { type Ending, Execution, type ExecutionHost, type WorkflowDefinition } from "./execution.ts";
import { Journal, type JournalOptions } from "./journal.ts";
import { PausedExecutions } from "./paused_executions.ts";
import { type RunRow, RunTable } from "./run_table.ts";
import { decodeError, decodeValue, encodeError, encodeValue } from "./values.ts";

/** The maximum number of runs that execute at once. The others wait in the journal, the earliest first. */
export const EXECUTIONS_MAX = 1024;
/** How long a run rests after the journal or the copies have failed it. */
const REST_MS = 1 * SECOND;
const EXPIRY_INTERVAL_MS = 1 * HOUR;

/** Calls `action` at a time, or earlier. Returns the function that cancels it. */
export type Clock = ExecutionHost["setTimer"];

/** The options of an `Engine`. */
export interface EngineOptions extends JournalOptions {
  /** The service's full name, which is part of each step's `once`. */
  readonly service: string;
  readonly workflows: ReadonlyMap<string, WorkflowDefinition>;
  readonly clock: Clock;
  /** Resolves when the copies have all committed writes. */
  durable(): Promise<void> | undefined;
  /** See `ExecutionHost.otherWrites`. */
  otherWrites(): Promise<void> | undefined;
  /** Runs a function without the asynchronous context of the caller, which a later execution would not have. */
  detach(run: () => void): void;
  onFailedRun(run: RunRow, thrown: unknown): void;
  log(line: string): void;
}

/** Runs the workflows of one service. */
export class Engine implements ExecutionHost {
  readonly journal: Journal;
  readonly table: RunTable;
  readonly service: string;
  readonly setTimer: Clock;
  /** By the id of the run. */
  readonly #executions = new Map<number, Execution>();
  readonly #paused = new PausedExecutions();
  /** The callers of `result`, by the id of the run. */
  readonly #watchers = new Map<number, Notifier>();
  readonly #executionEnded = new Notifier();
  /** A draining engine executes only the runs that its last calls start or signal. */
  #phase: "open" | "draining" | "closed" = "open";
  /** Whether a due run has found no room. */
  #hasBacklog = false;
  #timer: { readonly atMs: number; cancel(): void } | undefined;
  #expiresAtMs = 0;

  /** Opens the journal, and resumes the runs that are due. Throws FAILED_PRECONDITION. */
  constructor(readonly options: EngineOptions) {
    this.service = options.service;
    this.setTimer = options.clock;
    this.journal = new Journal(options, (error) => this.#onRollback(error));
    this.table = new RunTable(this.journal);
    this.scanAt(Date.now());
  }

  /** The number of runs that execute now. */
  get running(): number {
    return this.#executions.size;
  }

  /** Starts a run unless its key has one, and returns the run's state. Throws INVALID_ARGUMENT and UNAVAILABLE. */
  async start(workflow: string, key: string, args: readonly unknown[]): Promise<RunState> {
    const stored = encodeValue(args, `an argument of ${workflow}`);
    await this.otherWrites();
    this.#assertTakes(key);
    let run = this.table.find(workflow, key);
    if (run === undefined) {
      run = this.table.insert(workflow, key, stored, Date.now());
      this.#executeOrQueue(run, true);
    }
    await this.journal.saved();
    return run.state;
  }

  /** Keeps a signal for the runs of a key, and lets them look for it. Throws like `start`, and RESOURCE_EXHAUSTED. */
  async send(key: string, signal: string, value: unknown): Promise<void> {
    const stored = encodeValue(value, `the signal ${signal}`);
    await this.otherWrites();
    this.#assertTakes(key);
    this.table.keepSignal(key, signal, stored, Date.now());
    for (const run of this.table.activeOf(key)) {
      this.#executions.get(run.id)?.poke();
      if (run.state !== "waiting") continue;
      this.table.wake(run.id, Date.now());
      this.#executeOrQueue(run, false);
    }
    await this.journal.saved();
  }

  /** Throws NOT_FOUND. */
  async state(workflow: string, key: string): Promise<RunState> {
    return (await this.#read(workflow, key)).state;
  }

  /** Waits for the end of a run. Throws its error, NOT_FOUND, CANCELLED, the reason of `signal`, and UNAVAILABLE in a drain. */
  async result(workflow: string, key: string, signal?: AbortSignal): Promise<unknown> {
    for (;;) {
      this.#assertTakes(key);
      const run = this.table.find(workflow, key);
      if (run === undefined) throw noRun(workflow, key);
      if (run.endedAtMs !== null) {
        await this.journal.saved();
        if (run.state === "done") return decodeValue(run.outcome!);
        if (run.state === "failed") throw decodeError(run.outcome!);
        throw new CellError("CANCELLED", `the run ${jsonText(key)} of ${workflow} was cancelled`);
      }
      signal?.throwIfAborted();
      if (this.#phase !== "open" && !this.#executions.has(run.id)) throw this.#stopping();
      const watchers = this.#watchers.get(run.id) ?? new Notifier();
      this.#watchers.set(run.id, watchers);
      await watchers.after(watchers.count, signal);
      if (watchers.waiting === 0 && this.#watchers.get(run.id) === watchers) this.#watchers.delete(run.id);
    }
  }

  /** Ends a run as cancelled. A step that is under way finishes, and its outcome is stored. */
  cancel(id: number): void {
    this.table.end(id, "cancelled", null, Date.now());
    this.#executions.get(id)?.stop();
    this.#paused.take(id);
    this.#watchers.get(id)?.notify();
  }

  /** Looks for due runs at a time, unless it does so earlier anyway. */
  scanAt(atMs: number): void {
    if (this.#phase !== "open" || (this.#timer !== undefined && this.#timer.atMs <= atMs)) return;
    this.#timer?.cancel();
    this.#timer = { atMs, cancel: this.setTimer(atMs, () => this.#scan()) };
  }

  /** Resolves when no run executes, and none is due. */
  async settled(): Promise<void> {
    this.#scan();
    while (this.#executions.size > 0) {
      await this.#executionEnded.after(this.#executionEnded.count);
      if (this.#executions.size === 0) this.#scan();
    }
  }

  /**
   * Goes on with its executions until `drained`, since the last calls may wait for them. Then it lets the attempts under
   * way finish, and closes. All that takes at most `graceMs`. If it went well, `onFinished` can read the journal last.
   */
  async stop(drained: Promise<void>, graceMs: number, onFinished?: () => void): Promise<void> {
    this.#phase = "draining";
    this.#timer?.cancel();
    for (const watchers of this.#watchers.values()) watchers.notify();
    const finish = async (): Promise<void> => {
      await drained;
      for (const execution of this.#executions.values()) execution.stop();
      await this.settled();
      await this.durable();
    };
    if (await answerWithin(finish().then(() => true, () => false), graceMs) && onFinished) succeeds(onFinished);
    this.close();
  }

  /** Closes the journal at once. */
  close(): void {
    if (this.#phase === "closed") return;
    this.#phase = "closed";
    this.#timer?.cancel();
    for (const execution of this.#executions.values()) execution.stop();
    for (const watchers of this.#watchers.values()) watchers.notify();
    this.journal.close();
  }

  async durable(): Promise<void> {
    await this.journal.saved();
    await this.options.durable();
  }

  otherWrites(): Promise<void> | undefined {
    return this.options.otherWrites();
  }

  onEnd(execution: Execution, ending: Ending): void {
    const { run } = execution;
    this.#executions.delete(run.id);
    // `#onRollback` handles a failure.
    const isRecorded = this.#phase !== "closed" && succeeds(() => this.#record(run, ending));
    if (isRecorded && ending.kind === "waiting") {
      this.#paused.offer(execution, Date.now());
      this.scanAt(this.#paused.expiresAtMs);
    }
    this.#watchers.get(run.id)?.notify();
    this.#executionEnded.notify();
    if (this.#hasBacklog && ending.kind !== "stopped") this.scanAt(Date.now());
  }

  resume(execution: Execution, pauses: number): boolean {
    const { id } = execution.run;
    const run = this.#phase === "closed" ? undefined : this.table.byId(id);
    if (run?.state !== "waiting" || run.pauses !== pauses || this.#executions.has(id)) return false;
    if (!succeeds(() => this.table.wake(id, Date.now()))) return false;
    this.#paused.take(id);
    this.#executions.set(id, execution);
    return true;
  }

  #record(run: RunRow, ending: Ending): void {
    switch (ending.kind) {
      case "done":
        return this.table.end(run.id, "done", ending.result, Date.now());
      case "failed":
        for (const name of ending.unhandled ?? []) this.table.markUnhandled(run.id, name);
        this.table.end(run.id, "failed", encodeError(ending.thrown), Date.now());
        return this.options.onFailedRun(run, ending.thrown);
      case "waiting":
        this.table.pause(run.id, ending.pauses, ending.dueAtMs);
        return this.scanAt(ending.dueAtMs ?? Infinity);
      case "stopped":
        return this.scanAt(Date.now() + REST_MS);
    }
  }

  #scan(): void {
    if (this.#phase !== "open") return;
    this.#timer?.cancel();
    this.#timer = undefined;
    const nowMs = Date.now();
    try {
      const due = this.table.due(nowMs, EXECUTIONS_MAX + 1);
      this.#hasBacklog = false;
      for (const id of due) if (!this.#executions.has(id)) this.#executeDue(id, nowMs);
      if (nowMs >= this.#expiresAtMs && !this.table.expire(nowMs)) this.#expiresAtMs = nowMs + EXPIRY_INTERVAL_MS;
      this.#paused.expire(nowMs);
      this.scanAt(Math.min(this.table.nextDueAtMs(nowMs) ?? Infinity, this.#expiresAtMs, this.#paused.expiresAtMs));
    } catch (error) {
      this.options.log(`error: the runs cannot go on for now: ${toCellError(error).message}`);
      this.scanAt(nowMs + REST_MS);
    }
  }

  #executeDue(id: number, nowMs: number): void {
    if (this.#executions.size >= EXECUTIONS_MAX) return void (this.#hasBacklog = true);
    const run = this.table.byId(id)!;
    if (run.state === "waiting") this.table.wake(id, nowMs);
    this.#execute(run, false);
  }

  #executeOrQueue(run: RunRow, isNew: boolean): void {
    if (this.#executions.size >= EXECUTIONS_MAX) this.#hasBacklog = true;
    // A due run that has found no room must not be overtaken for ever.
    if (!this.#hasBacklog) this.#execute(run, isNew);
  }

  #execute(run: RunRow, isNew: boolean): void {
    const workflow = this.options.workflows.get(run.workflow);
    if (workflow === undefined) {
      const message = `this release has no workflow ${run.workflow}. Roll back and retry the run, or cancel it`;
      this.#record(run, { kind: "failed", thrown: new CellError("FAILED_PRECONDITION", message) });
      return this.scanAt(Date.now());
    }
    const paused = this.#paused.take(run.id);
    if (paused?.isPausedAt(run.pauses)) {
      this.#executions.set(run.id, paused);
      return this.options.detach(() => paused.goOn());
    }
    const execution = new Execution(run, isNew ? [] : this.table.stepsOf(run.id), workflow, this);
    this.#executions.set(run.id, execution);
    this.options.detach(() => execution.begin());
  }

  /** The executions may have acted on writes that are gone, so each run starts again from what the journal has. */
  #onRollback(error: CellError): void {
    this.options.log(`error: ${error.message}`);
    this.#paused.clear();
    for (const execution of this.#executions.values()) execution.stop();
    for (const watchers of this.#watchers.values()) watchers.notify();
    this.scanAt(Date.now() + REST_MS);
  }

  async #read(workflow: string, key: string): Promise<RunRow> {
    this.#assertTakes(key);
    const run = this.table.find(workflow, key);
    if (run === undefined) throw noRun(workflow, key);
    await this.journal.saved();
    return run;
  }

  #assertTakes(key: string): void {
    if (this.#phase === "closed") throw this.#stopping();
    if (key.length <= KEY_LENGTH_MAX && key.isWellFormed()) return;
    throw new CellError("INVALID_ARGUMENT", `a run's key is Unicode text of at most ${KEY_LENGTH_MAX} characters`);
  }

  #stopping(): CellError {
    return new CellError("UNAVAILABLE", `${this.service} is stopping. Its runs go on when it has started again`);
  }
}

function noRun(workflow: string, key: string): CellError {
  return new CellError("NOT_FOUND", `${workflow} has no run with the key ${jsonText(key)}`);
}
