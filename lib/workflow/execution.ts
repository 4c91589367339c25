import { AsyncLocalStorage } from "node:async_hooks";
import { CellError, durationMsOf, jsonText, MinHeap, sum } from "../base/mod.ts";
import { isTransient } from "../rpc/mod.ts";
import { ONE_WAIT_ADVICE, retryDelayMs, STEP_NAME_LENGTH_MAX, type WorkflowShape } from "../schema/mod.ts";
import { attempt, onceOf, type StepFunction } from "./attempt.ts";
import type { RunRow, RunTable, SignalRow, StepRow } from "./run_table.ts";
import { laterPatternOf, patternOf, sleepName, waitName } from "./step_names.ts";
import { decodeError, decodeValue, encodeError, encodeValue } from "./values.ts";
import { WaitingSteps } from "./waiting_steps.ts";

/** The maximum number of steps, sleeps and waits of a run. Each execution replays all of them. */
export const STEPS_MAX = 10_000;
/** A run fails when its process has ended this often during one step, which may be what ends it. */
export const CRASHES_MAX = 10;

/** A workflow's function and options. */
export interface WorkflowDefinition {
  readonly name: string;
  readonly fn: (...args: never[]) => unknown;
  readonly retries: number;
  readonly timeoutMs: number;
  /** Undefined in a test, which reads no source. */
  readonly shape: WorkflowShape | undefined;
}

/** How an execution ends. After "stopped", the journal already says what becomes of the run. */
export type Ending =
  | { readonly kind: "done"; readonly result: string }
  | { readonly kind: "failed"; readonly thrown: unknown; readonly unhandled?: readonly string[] }
  | { readonly kind: "waiting"; readonly pauses: number; readonly dueAtMs: number | null }
  | { readonly kind: "stopped" };

/** The parts of the engine that an execution uses. */
export interface ExecutionHost {
  readonly service: string;
  readonly table: RunTable;
  /** Calls `action` at a time, or earlier. Returns the function that cancels it. */
  setTimer(atMs: number, action: () => void): () => void;
  /** Resolves when the copies have all writes so far. */
  durable(): Promise<void>;
  /** Resolves when the copies have all writes so far to other files than the journal. Undefined if they have. */
  otherWrites(): Promise<void> | undefined;
  onEnd(execution: Execution, ending: Ending): void;
  /** Takes back an execution that has ended as "waiting". Returns false if the run has gone on without it. */
  resume(execution: Execution, pauses: number): boolean;
}

/** The execution that the running code belongs to. Within a step, `signal` is that of its attempt. */
export interface Scope {
  readonly execution: Execution;
  readonly signal?: AbortSignal;
}

const scopes = new AsyncLocalStorage<Scope>();

/** The scope of the running code; undefined outside of workflows. */
export function currentExecution(): Scope | undefined {
  return scopes.getStore();
}

/** A step that has ended, with the function that passes its outcome to the workflow. */
interface Ready {
  readonly step: StepRow;
  deliver(): void;
}

/**
 * One call of a workflow's function. A promise that the function awaits does not settle for a pause or a stop, so no
 * `catch` or `finally` runs, and the garbage collector frees the rest.
 */
export class Execution {
  readonly #steps: Map<string, StepRow>;
  readonly #usedNames = new Set<string>();
  readonly #waiting: WaitingSteps;
  /** The number of waits for each signal so far, and whether the workflow still lacks the outcome of the last. */
  readonly #waits = new Map<string, { readonly count: number; isOpen: boolean }>();
  readonly #ready = new MinHeap<Ready>((one, other) => one.step.ended! < other.step.ended!);
  /** The errors that the workflow has received since it last asked for a step, by the failed step. */
  readonly #latestErrors = new Map<StepRow, Error>();
  /** The number of attempts under way, and of the promises given to `during`. */
  #busy = 0;
  /** The latest of `StepRow.begun` and `StepRow.ended`. */
  #position: number;
  #pauses: number;
  #outcomesLength: number;
  /** Set once it is decided. The execution ends when the attempts under way have. */
  #ending: Ending | undefined;
  #phase: "active" | "paused" | "over" = "active";
  #isTurnScheduled = false;
  #cancelTimer: (() => void) | undefined;

  constructor(
    readonly run: RunRow,
    steps: readonly StepRow[],
    private readonly workflow: WorkflowDefinition,
    private readonly host: ExecutionHost,
  ) {
    this.#steps = new Map(steps.map((step) => [step.name, step]));
    this.#position = steps.reduce((latest, { begun, ended }) => Math.max(latest, ended ?? begun), 0);
    this.#pauses = run.pauses;
    this.#outcomesLength = sum(steps.map(({ outcome }) => outcome?.length ?? 0));
    this.#waiting = new WaitingSteps((name) => host.table.firstSignal(run.key, name));
  }

  get stepCount(): number {
    return this.#steps.size;
  }

  /** The number of characters in the stored outcomes. */
  get outcomesLength(): number {
    return this.#outcomesLength;
  }

  /** Calls the function, unless its release lacks a step that the run has stored. */
  begin(): void {
    const { fn, shape } = this.workflow;
    const isLost = ({ name, pattern }: StepRow): boolean =>
      shape !== undefined && pattern !== null && laterPatternOf(shape, name, pattern) === undefined;
    const lost = [...this.#steps.values()].find(isLost);
    if (lost !== undefined) {
      const advice = "Roll back and retry the run, or retry it now to go on without that step";
      return void this.fail(`the run has stored the step ${jsonText(lost.name)}, which this release lacks. ${advice}`);
    }
    scopes.run({ execution: this }, async () => {
      const result: unknown = await fn(...decodeValue(this.run.args) as never[]);
      return encodeValue(result, "the result of the workflow");
    }).then(
      (result) => this.#decide({ kind: "done", result }),
      (thrown: unknown) => this.#decide({ kind: "failed", thrown }),
    );
  }

  step(name: string, fn: StepFunction): Promise<unknown> {
    if (typeof fn !== "function") return this.fail(`step: expected a name and a function, found ${typeof fn}`);
    return this.#perform(name, null, (step) => this.#attemptUntilEnded(step, fn));
  }

  sleep(name: string, until: unknown): Promise<unknown> {
    const dueAtMs = timeOf(until);
    if (dueAtMs === undefined) return this.fail(`sleep: expected a name and ${TIME_RULE}, found ${String(until)}`);
    return this.#perform(sleepName(name), dueAtMs, async (step) => {
      await this.#pause(step);
      this.#endStep(step, "done", encodeValue(undefined, name));
    });
  }

  wait(signal: string, timeout: unknown): Promise<unknown> {
    const dueAtMs = timeout === undefined ? null : timeOf(timeout);
    if (dueAtMs === undefined) return this.fail(`wait: expected ${TIME_RULE}, found ${String(timeout)}`);
    const earlier = this.#waits.get(signal);
    if (earlier?.isOpen) {
      return this.fail(`an earlier wait for ${signal} has not ended, and would take the signal. ${ONE_WAIT_ADVICE}`);
    }
    const wait = { count: (earlier?.count ?? 0) + 1, isOpen: true };
    this.#waits.set(signal, wait);
    const waited = this.#perform(waitName(signal, wait.count), dueAtMs, async (step) => {
      const sent = await this.#pause(step, signal);
      if (sent === undefined) {
        const error = new CellError("DEADLINE_EXCEEDED", `the signal ${signal} did not come in time`);
        return this.#endStep(step, "failed", encodeError(error));
      }
      this.host.table.deleteSignal(sent.id);
      this.#endStep(step, "done", sent.value);
    });
    // This also handles a timeout, since a workflow may await the promise only after other steps.
    const close = (): void => void (wait.isOpen = false);
    waited.then(close, close);
    return waited;
  }

  /** Keeps the execution from ending until `work` has. */
  async during<T>(work: Promise<T>): Promise<T> {
    this.#busy++;
    try {
      return await work;
    } finally {
      this.#busy--;
      this.#scheduleTurn();
    }
  }

  /** Makes the waiting steps look again, because a signal has come or a time has passed. */
  poke(): void {
    this.#scheduleTurn();
  }

  /** Whether the execution is in the run's pause of this number, and so knows all that the journal has of the run. */
  isPausedAt(pauses: number): boolean {
    return this.#phase === "paused" && this.#pauses === pauses;
  }

  /** Ends the pause, in place of a replay. */
  goOn(): void {
    this.#phase = "active";
    this.#scheduleTurn();
  }

  /** Begins no further step. The outcomes of attempts that are under way are still stored. */
  stop(): void {
    this.#ending = { kind: "stopped" };
    this.#scheduleTurn();
  }

  /** Fails the run for a mistake in its program. Within a step the result rejects, and otherwise it never settles. */
  fail(message: string): Promise<never> {
    const thrown = new CellError("FAILED_PRECONDITION", message);
    this.#decide({ kind: "failed", thrown });
    return scopes.getStore()?.signal === undefined ? new Promise(() => {}) : Promise.reject(thrown);
  }

  /** Returns the stored outcome of a step, or else has `work` end it. */
  #perform(name: string, dueAtMs: number | null, work: (step: StepRow) => Promise<void>): Promise<unknown> {
    const problem = this.#problemWith(name);
    if (problem !== undefined) return this.fail(problem);
    this.#usedNames.add(name);
    this.#latestErrors.clear();
    return new Promise((resolve, reject) => {
      if (!this.#mayGoOn()) return;
      this.#scheduleTurn();
      const step = this.#steps.get(name) ?? this.#newStep(name, dueAtMs);
      const deliver = (): void => {
        if (step.state === "done") return resolve(decodeValue(step.outcome!));
        reject(this.#latestErrors.set(step, decodeError(step.outcome!)).get(step));
      };
      // `work` throws only if the journal or the copies fail, which is nothing that the workflow should handle.
      (step.ended === null ? work(step) : Promise.resolve()).then(
        () => void (step.ended !== null && this.#ready.add({ step, deliver })),
        () => this.stop(),
      );
    });
  }

  #problemWith(name: string): string | undefined {
    if (typeof name !== "string" || name === "" || name.length > STEP_NAME_LENGTH_MAX || !name.isWellFormed()) {
      return `a step needs a name of 1 to ${STEP_NAME_LENGTH_MAX} characters, found ${
        jsonText(String(name).slice(0, 50))
      }`;
    }
    if (scopes.getStore()?.signal !== undefined) {
      return `${jsonText(name)} is within another step. Call step, sleep and wait from the workflow itself`;
    }
    if (this.#usedNames.has(name)) {
      const example = "step(`ship ${item.id}`, ...)";
      return `the name ${jsonText(name)} is used twice in one run. In a loop, give each its own, as in ${example}`;
    }
    if (this.#usedNames.size < STEPS_MAX) return undefined;
    return `a run has at most ${STEPS_MAX} steps, sleeps and waits. Let a step start another run that goes on`;
  }

  #newStep(name: string, dueAtMs: number | null): StepRow {
    const { shape } = this.workflow;
    return {
      name,
      state: "waiting",
      pattern: (shape && patternOf(shape, name)) ?? null,
      attempts: 0,
      crashes: 0,
      begun: ++this.#position,
      ended: null,
      startedAtMs: Date.now(),
      dueAtMs,
      endedAtMs: null,
      outcome: null,
    };
  }

  async #attemptUntilEnded(step: StepRow, fn: StepFunction): Promise<void> {
    if (step.state === "running") this.#afterCrash(step);
    while (step.ended === null && this.#ending === undefined) {
      if (step.dueAtMs !== null) await this.#pause(step);
      await this.during(this.#attempt(step, fn));
    }
  }

  /** The steps of one crash resume at different times, so that only the one that causes crashes sees the next. */
  #afterCrash(step: StepRow): void {
    const crashes = step.crashes + 1;
    const dueAtMs = crashes === 1 ? null : Math.ceil(Date.now() + retryDelayMs(crashes - 1, Math.random()));
    this.#store(step, { state: "waiting", attempts: step.attempts - 1, crashes, dueAtMs });
    if (crashes >= CRASHES_MAX) void this.fail(`the process has ended ${crashes} times during the step ${step.name}`);
  }

  async #attempt(step: StepRow, fn: StepFunction): Promise<void> {
    const { name, attempts } = step;
    this.#store(step, { state: "running", attempts: attempts + 1, dueAtMs: null });
    await this.host.durable().catch(() => this.stop());
    if (this.#ending !== undefined) return this.#store(step, { state: "waiting", attempts });
    const controller = new AbortController();
    const once = onceOf(this.host.service, this.run.workflow, this.run.key, name);
    const [outcome] = await Promise.allSettled([
      scopes.run(
        { execution: this, signal: controller.signal },
        attempt,
        name,
        fn,
        once,
        this.workflow.timeoutMs,
        controller,
      ),
    ]);
    const isCopied = await this.host.otherWrites()?.then(() => true, () => false) ?? true;
    if (!isCopied) return (this.stop(), this.#store(step, { state: "waiting", attempts }));
    this.#scheduleTurn();
    if (outcome.status === "fulfilled") return this.#onResult(step, outcome.value);
    const error = encodeError(outcome.reason);
    if (!isTransient(outcome.reason) || step.attempts > this.workflow.retries) {
      return this.#endStep(step, "failed", error);
    }
    const dueAtMs = Math.ceil(Date.now() + retryDelayMs(step.attempts, Math.random()));
    this.#store(step, { state: "waiting", dueAtMs, outcome: error });
  }

  #onResult(step: StepRow, result: unknown): void {
    let text: string;
    try {
      text = encodeValue(result, `the result of the step ${step.name}`);
    } catch (thrown) {
      // The step has had its effect, so the workflow must not take it for failed.
      this.#decide({ kind: "failed", thrown });
      return this.#store(step, { state: "waiting", outcome: encodeError(thrown) });
    }
    this.#endStep(step, "done", text);
  }

  #pause(step: StepRow, signal?: string): Promise<SignalRow | undefined> {
    if (!this.#steps.has(step.name)) this.#store(step, {});
    this.#scheduleTurn();
    return this.#waiting.add(step, signal);
  }

  #endStep(step: StepRow, state: "done" | "failed", outcome: string): void {
    this.#outcomesLength += outcome.length;
    this.#store(step, { state, outcome, ended: ++this.#position, endedAtMs: Date.now() });
  }

  #store(step: StepRow, changes: Partial<StepRow>): void {
    this.#steps.set(step.name, Object.assign(step, changes));
    this.host.table.putStep(this.run.id, step);
  }

  /** A function that also awaits something other than a step may go on after its execution has paused. */
  #mayGoOn(): boolean {
    if (this.#phase === "paused") this.#phase = this.host.resume(this, this.#pauses) ? "active" : "over";
    return this.#phase === "active" && this.#ending === undefined;
  }

  #decide(ending: Ending): void {
    if (!this.#mayGoOn()) return;
    this.#ending = ending;
    this.#scheduleTurn();
  }

  /** A turn is a task of its own, so the function has done all that it can with the previous outcome. */
  #scheduleTurn(): void {
    if (this.#isTurnScheduled) return;
    this.#isTurnScheduled = true;
    setImmediate(() => {
      this.#isTurnScheduled = false;
      if (this.#phase === "active") this.#takeTurn();
    });
  }

  #takeTurn(): void {
    this.#cancelTimer?.();
    const ending = this.#ending;
    if (ending !== undefined) {
      if (this.#busy > 0) return;
      return this.#end(
        "over",
        ending.kind === "failed" ? { ...ending, unhandled: this.#unhandled(ending.thrown) } : ending,
      );
    }
    const ready = this.#ready.first;
    if (ready !== undefined) {
      this.#ready.removeFirst();
      this.#scheduleTurn();
      return ready.deliver();
    }
    if (this.#waiting.isEmpty) return;
    if (this.#waiting.resumeEarliest(Date.now())) return this.#scheduleTurn();
    const { dueAtMs } = this.#waiting;
    if (this.#busy === 0) this.#end("paused", { kind: "waiting", pauses: ++this.#pauses, dueAtMs });
    else if (dueAtMs !== null) this.#cancelTimer = this.host.setTimer(dueAtMs, () => this.poke());
  }

  /**
   * The failed steps that a retry of the failed run should repeat: those that the workflow has not seen, and those after
   * which it has asked for no other step. Any other it has handled, and may have refunded the order that the step would
   * now ship. The timeout of a wait is no fault, unless it is the error that was thrown.
   */
  #unhandled(thrown: unknown): string[] {
    // A release that throws during the replay has not reached the steps that have handled a failure.
    const notReached = [...this.#steps.values()].filter(({ name }) => !this.#usedNames.has(name));
    const unseen = this.#ready.items.map(({ step }) => step).filter(({ state }) => state === "failed");
    return [...unseen, ...this.#latestErrors.keys()]
      .filter((step) => step.attempts > 0 || this.#latestErrors.get(step) === thrown)
      .filter((step) => notReached.every(({ begun }) => begun < step.ended!)).map(({ name }) => name);
  }

  #end(phase: "paused" | "over", ending: Ending): void {
    this.#phase = phase;
    this.host.onEnd(this, ending);
  }
}

const TIME_RULE = 'a duration such as "3d", milliseconds or a Date';

function timeOf(until: unknown): number | undefined {
  const nowMs = Date.now();
  const durationMs = durationMsOf(until instanceof Date ? until.getTime() - nowMs : until);
  return durationMs === undefined ? undefined : Math.min(Math.ceil(nowMs + durationMs), Number.MAX_SAFE_INTEGER);
}
