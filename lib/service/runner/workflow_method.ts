/** Implements `method({ workflow: true })`, `step`, `sleep` and `signal`. A service without workflows never loads the engine. */
import { CellError, MINUTE } from "../../base/mod.ts";
import { RUNS_FILE } from "../../host/home/mod.ts";
import { currentCall, DEFAULT_TIMEOUT_MS, outputHold } from "../../rpc/mod.ts";
import {
  callKey,
  EVENT_NAME,
  EVENT_NAME_RULE,
  RETRIES,
  type RunState,
  type WorkflowShape,
  type WrittenOptions,
} from "../../schema/mod.ts";
import type { Clock, Engine, EngineOptions, WorkflowDefinition } from "../../workflow/mod.ts";
import { thrownText } from "../errors/mod.ts";
import type { Companion, CompanionContext, ServedHandler } from "../server/mod.ts";
import { keyOfCall } from "./key_of_call.ts";
import { addMethodOptions } from "./method_options.ts";

type Key = string | number | bigint;
type StepFunction = (once: string, signal: AbortSignal) => unknown;
/** The deliverer of a call to a workflow. In a test, that is `withContext`. */
type EventSource = () => { readonly id: string; readonly scheduledAt?: number } | undefined;

/** The definition of each workflow of this process. Serving it gives it its name and its shape. */
const definitions = new Map<object, WorkflowDefinition>();
const byName = new Map<string, WorkflowDefinition>();
/** The context in which the first workflow was declared, which is outside of all calls. */
let detach: EngineOptions["detach"] | undefined;
let served: Engine | undefined;
let ofTests: { engine(): Engine; readonly event: EventSource } | undefined;

/** Returns the function that stands for a workflow. */
export function workflowMethod(fn: object, options: WrittenOptions): object {
  const { shardBy, retries = RETRIES, timeoutMs = DEFAULT_TIMEOUT_MS } = options;
  const keyOf = (args: unknown[]): string =>
    shardBy === undefined ? keyOfEvent(options) : keyOfCall(start, fn, shardBy, args);
  const runOf = (): [Engine, string] => {
    const { name, shape } = definitions.get(start)!;
    if (shape !== undefined || ofTests !== undefined) return [engine(), name];
    throw new CellError("FAILED_PRECONDITION", `${NOT_SERVED}, which has to export it`);
  };
  async function start(...args: unknown[]): Promise<RunState> {
    const [engine, name] = runOf();
    return await keepingAwake(engine.start(name, keyOf(args), args));
  }
  async function state(key: Key): Promise<RunState> {
    const [engine, name] = runOf();
    return await keepingAwake(engine.state(name, callKey([0], [key])));
  }
  async function result(key: Key): Promise<unknown> {
    const [engine, name] = runOf();
    const scope = runtime().currentExecution();
    if (scope !== undefined && scope.signal === undefined) return await scope.execution.fail(needsStep("result"));
    return await engine.result(name, callKey([0], [key]), scope?.signal ?? currentCall()?.signal);
  }
  detach ??= process.getBuiltinModule("node:async_hooks").AsyncLocalStorage.snapshot();
  const own = fn as WorkflowDefinition["fn"];
  define(start, { name: `workflow ${definitions.size + 1}`, fn: own, retries, timeoutMs, shape: undefined });
  addMethodOptions(start, options);
  return Object.assign(start, { state, result });
}

/** Gives a served workflow its name, its shape and the engine. */
export function withRuns(handler: ServedHandler, fn: object, name: string, shape: WorkflowShape): ServedHandler {
  const definition = definitions.get(fn);
  if (definition === undefined || definition.shape !== undefined) {
    const example = 'export const order = method({ shardBy: "id", workflow: true }, fn)';
    throw new CellError("INVALID_ARGUMENT", `serving ${name}: export a workflow once, as in ${example}`);
  }
  byName.delete(definition.name);
  define(fn, { ...definition, name, shape });
  return { ...handler, companion: openRuns };
}

/** See `step` of "cell". */
export function runStep(name: string, fn: StepFunction): Promise<unknown> {
  return runtime().currentExecution()?.execution.step(name, fn) ?? outside("step");
}

/** See `sleep` of "cell". */
export function runSleep(name: string, until: unknown): Promise<unknown> {
  return runtime().currentExecution()?.execution.sleep(name, until) ?? outside("sleep");
}

/** See `signal` of "cell". Throws INVALID_ARGUMENT. */
export function declareSignal(
  name: string,
): { send(key: Key, value: unknown): Promise<void>; wait(timeout?: unknown): Promise<unknown> } {
  if (typeof name !== "string" || !EVENT_NAME.test(name)) {
    throw new CellError("INVALID_ARGUMENT", `signal: expected ${EVENT_NAME_RULE}, found ${name}`);
  }
  return {
    async send(key, value) {
      const scope = runtime().currentExecution();
      if (scope !== undefined && scope.signal === undefined) return await scope.execution.fail(needsStep("send"));
      await engine().send(callKey([0], [key]), name, value);
    },
    wait: (timeout) => runtime().currentExecution()?.execution.wait(name, timeout) ?? outside("wait"),
  };
}

/** Lets workflows run without a service. `engine` returns one that `openTestEngine` has made. */
export function provideTestRuns(provided: NonNullable<typeof ofTests>): void {
  ofTests = provided;
}

/** Returns an engine whose runs are only in memory. Without a `clock` it takes the real one. */
export function openTestEngine(clock: Clock = realClock): Engine {
  if (globalThis.Bun === undefined) {
    throw new CellError("FAILED_PRECONDITION", "this runtime runs no workflows: use cell test");
  }
  return openEngine({ path: ":memory:", service: "test", clock, log: console.error });
}

const NOT_SERVED = "a workflow runs only in the process that serves its service";

function define(start: object, definition: WorkflowDefinition): void {
  definitions.set(start, definition);
  byName.set(definition.name, definition);
}

/** Without `shardBy`, each event has its run, and each time of a schedule. */
function keyOfEvent({ cron }: WrittenOptions): string {
  const event = ofTests?.event() ?? currentCall()?.event;
  return cron === undefined
    ? event?.id ?? crypto.randomUUID()
    : new Date(event?.scheduledAt ?? Date.now()).toISOString();
}

function engine(): Engine {
  const found = served ?? ofTests?.engine();
  if (found !== undefined) return found;
  throw new CellError("FAILED_PRECONDITION", `${NOT_SERVED}, and not while its module is loaded`);
}

function openRuns({ service, folder, log }: CompanionContext): Promise<Companion> {
  const opened = served = openEngine({ path: `${folder}/${RUNS_FILE}`, service, clock: realClock, log });
  const requests = runtime().operatorRequests(opened);
  // The worker reports it to the agent when the journal is closed.
  let last: ReturnType<typeof requests.runSummary> | undefined;
  return Promise.resolve({
    requests: { ...requests, runSummary: () => last ?? requests.runSummary() },
    stop: (drained, graceMs) => opened.stop(drained, graceMs, () => last = requests.runSummary()),
  });
}

function openEngine(options: Pick<EngineOptions, "path" | "service" | "clock" | "log">): Engine {
  return new (runtime().Engine)({
    ...options,
    workflows: byName,
    isSyncedElsewhere: outputHold() !== undefined,
    durable: () => outputHold()?.durable(),
    otherWrites: () => outputHold()?.durableBesides?.(RUNS_FILE),
    detach: (run) => detach!(run),
    onFailedRun: ({ workflow, key }, thrown) =>
      options.log(`error: the run ${JSON.stringify(key)} of ${workflow} has failed: ${thrownText(thrown)}`),
  });
}

function realClock(atMs: number, action: () => void): () => void {
  if (atMs <= Date.now()) {
    const immediate = setImmediate(action);
    return () => clearImmediate(immediate);
  }
  // Timers follow the monotonic clock, which stands still while a machine is suspended.
  const timer = setTimeout(action, Math.min(atMs - Date.now(), MINUTE)).unref();
  return () => clearTimeout(timer);
}

/** A workflow that awaits `work` beside a wait must not be stored as waiting meanwhile, or a restart would leave it so. */
function keepingAwake<T>(work: Promise<T>): Promise<T> {
  return runtime().currentExecution()?.execution.during(work) ?? work;
}

function needsStep(what: string): string {
  return `a workflow calls ${what} within a step, because its own code runs again after each wait`;
}

function outside(what: string): Promise<never> {
  const message = `${what}: no workflow is running here. Call it from a method with workflow: true`;
  return Promise.reject(new CellError("FAILED_PRECONDITION", message));
}

function runtime(): typeof import("../../workflow/mod.ts") {
  return require("../../workflow/mod.ts");
}
