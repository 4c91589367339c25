/**
 * Finds in the log of an instance why it ended. The exit code of a process says nothing about the reason, so the agent
 * and `cell ps` look for the error that the process printed last.
 *
 * An error that kept the service from starting stands behind a fixed beginning (`failedStart`), and is certain. Code that
 * ends its process itself prints its reason in its own words; for that the last line that reads like an error is taken.
 * `errorIn` is the one place that decides this.
 */
export {
  errorIn,
  headlineOf,
  isSpawnFailure,
  lastError,
  LINES_SEARCHED_MAX,
  LINES_SHOWN_MAX,
  programReason,
  readCrashLog,
} from "./crash_log.ts";
