/**
 * Finds the cause of an instance's exit in its log. An exit code does not give the cause, so the agent and `cell ps`
 * look for the last error that the process printed.
 *
 * An error that kept the service from starting has a fixed prefix (`failedStart`), so it is found reliably. Code that
 * exits by itself prints its reason in any form; in that case the last line that looks like an error is used. `errorIn`
 * is the only place that decides this.
 */
export {
  causesIn,
  errorIn,
  explainExit,
  headlineOf,
  lastError,
  LINES_SEARCHED_MAX,
  LINES_SHOWN_MAX,
  programReason,
  readCrashLog,
} from "./crash_log.ts";
