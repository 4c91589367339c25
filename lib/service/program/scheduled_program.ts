import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import { currentCall, type Handler } from "../../rpc/mod.ts";
import { eventKey, type Handling } from "../../schema/mod.ts";
import { oncePerEvent } from "../server/mod.ts";
import { type ChildOptions, ChildProgram } from "./child_program.ts";
import { findProgram } from "./command_line.ts";

/** A run that has timed out, and any process that a run leaves behind, has this long after its `stop_signal`. */
const STOP_MS_MAX = 5 * SECOND;

/** The method `run` of a program with `[cell] cron`. Throws FAILED_PRECONDITION if the program is missing. */
export function scheduledProgram(options: ChildOptions, handling: Handling, flushOutput: () => void): Handler {
  findProgram(options.command[0]!, options.filesFolder);
  const timeoutMs = handling.timeoutMs!;
  const run = async (): Promise<void> => {
    const { id, scheduledAt } = currentCall()?.event ?? {};
    const env = { CELL_EVENT_ID: id ?? "", CELL_SCHEDULED_AT: new Date(scheduledAt ?? Date.now()).toISOString() };
    const child = new ChildProgram({ ...options, env });
    // The call's signal is not heeded, because a restart of the agent aborts it.
    const how = await answerWithin(child.ended, timeoutMs);
    await child.stop(STOP_MS_MAX);
    flushOutput();
    if (how === undefined) {
      throw new CellError("DEADLINE_EXCEEDED", `the program ran for more than ${timeoutMs / SECOND} s (run_timeout)`);
    }
    if (!child.hasSucceeded) throw new CellError("UNKNOWN", how, { retryable: true });
  };
  return { fn: oncePerEvent(run), options: { timeoutMs, maxConcurrency: 1, keyOf: () => eventKey(handling, null) } };
}
