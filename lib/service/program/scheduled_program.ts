import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import { currentCall, type Handler } from "../../rpc/mod.ts";
import { eventKey, type Handling } from "../../schema/mod.ts";
import { oncePerEvent } from "../server/mod.ts";
import { type ChildOptions, ChildProgram } from "./child_program.ts";
import { assertInterpreter, findProgram } from "./command_line.ts";

/**
 * The time between `stop_signal` and SIGKILL for a scheduled run that has timed out, and for any process that a run
 * leaves behind.
 */
const STOP_MS_MAX = 5 * SECOND;
/**
 * The margin added to `run_timeout` for the deadline of a scheduled run's call. The program is then stopped first, with
 * an error that names the setting.
 */
const CALL_MARGIN_MS = STOP_MS_MAX + 1 * SECOND;

/** A program that starts anew for each run. */
export interface ScheduledProgram {
  readonly handlers: { readonly run: Handler };
  /** The process of the current run. */
  currentRun(): ChildProgram | undefined;
}

/** Serves a program with `[cell] cron`. Throws FAILED_PRECONDITION if the program is missing. */
export function scheduledProgram(
  options: ChildOptions,
  handling: Handling,
  flushOutput: () => void,
  log: (line: string) => void,
): ScheduledProgram {
  const { container, command, filesFolder } = options;
  if (container === undefined) assertInterpreter(findProgram(command[0]!, filesFolder), filesFolder);
  let current: ChildProgram | undefined;
  const timeoutMs = handling.timeoutMs!;
  const run = async (): Promise<void> => {
    const { id, scheduledAt } = currentCall()?.event ?? {};
    const env = { CELL_EVENT_ID: id ?? "", CELL_SCHEDULED_AT: new Date(scheduledAt ?? Date.now()).toISOString() };
    container?.emptySharedMemory();
    const child = current = new ChildProgram({ ...options, env });
    // Ignore the call's abort signal, so that a restart of the agent does not interrupt the run.
    const how = await answerWithin(child.ended, timeoutMs);
    const name = id === undefined ? "the run" : `the run ${id}`;
    if (child.wasAskedToStop) {
      log(`warn: ${name} was interrupted, because its instance stops`);
      throw new CellError("UNAVAILABLE", "the program was stopped with its instance", { retryable: true });
    }
    await child.stop(STOP_MS_MAX);
    current = undefined;
    flushOutput();
    if (how === undefined) {
      const message = `the program ran for more than ${timeoutMs / SECOND} s (run_timeout)`;
      log(`error: ${name} has failed: ${message}`);
      throw new CellError("DEADLINE_EXCEEDED", message);
    }
    const advice = (container?.advice ?? "") + (options.failureAdvice?.() ?? "");
    if (!child.hasSucceeded) throw new CellError("UNKNOWN", how + advice, { retryable: true });
    log(`${name} has succeeded`);
  };
  const limits = { timeoutMs: timeoutMs + CALL_MARGIN_MS, maxConcurrency: 1, keyOf: () => eventKey(handling, null) };
  return {
    handlers: { run: { fn: oncePerEvent(run), options: limits } },
    currentRun: () => current,
  };
}
