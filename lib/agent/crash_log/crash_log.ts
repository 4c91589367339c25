import { orElse } from "../../base/mod.ts";
import { lastLines } from "../../host/logs/mod.ts";
import { failedStart } from "../../service/mod.ts";
import { type Ending } from "../core/mod.ts";

/** The maximum number of log lines shown with a failure. `cell logs` shows the rest. */
export const LINES_SHOWN_MAX = 10;
/**
 * The number of final log lines that are searched for the cause of an exit: enough for an error with its causes and
 * stack traces.
 */
export const LINES_SEARCHED_MAX = 100;

/** Matches the first line of a printed error. Its stack trace and properties follow, indented. */
const COMPLAINS = /^(?![\s}]).*(?:error|exception|fail|refused|in use|\bE(?:ACCES|ADDR|CONN|TIMED))/i;
/** Matches the line that the core logs when a process has ended. */
const ENDS =
  /; it is started again |: it is started again, after |^ended: |^crash-looping, given up after |\. Instances wanted from now on: /;
/** Matches the core's reason for a process that exited with a non-zero code. */
const EXITED = /exited with code [1-9]\d*$/;
/** Matches a stack frame within Node itself. Ten of them follow a syntax error, and would displace its message. */
const NODE_FRAME = /^\s+at (?:.* \()?node:/;

/** Returns the final log lines of an instance's last process; empty if the log cannot be read. */
export function readCrashLog(instance: string, linesMax: number): string[] {
  const lines = orElse(() => lastLines(instance, LINES_SEARCHED_MAX), []);
  return sinceLastAttempt(lines).filter((line) => !NODE_FRAME.test(line)).slice(-linesMax);
}

/**
 * Returns the lines of the error that made an instance exit, headline first. Empty if the log has none, or if it
 * had another ending, such as a signal or a port conflict.
 */
export function lastError(instance: string, ending: Ending | undefined): string[] {
  if (ending !== "exit-code") return [];
  const lines = readCrashLog(instance, LINES_SEARCHED_MAX);
  return errorIn(instance, ENDS.test(lines.at(-1) ?? "") ? lines.slice(0, -1) : lines);
}

/** Matches the worker's report that its program has failed. */
const PROGRAM_EXIT = /\bthe program \S+ exited with code /;
/** The maximum number of lines between a program's error and its exit. Java prints a long stack trace there. */
const PROGRAM_ERROR_LINES_MAX = 50;
/** Matches the messages with which a worker gives up starting its program. */
const PROGRAM_FAILURE = /^(?:the program |not ready within |a process that it has not started )/;

/**
 * Returns `reason` with the worker's exit code replaced by `headline`, if that log line explains why the service's
 * program did not start. Otherwise returns undefined.
 */
export function programReason(reason: string, headline: string | undefined): string | undefined {
  return headline !== undefined && PROGRAM_FAILURE.test(headline) ? reason.replace(EXITED, () => headline) : undefined;
}

/** The first line of `lastError`, without the name of the instance. */
export function headlineOf(instance: string, ending: Ending | undefined): string | undefined {
  const [first] = lastError(instance, ending);
  const beginning = failedStart(instance);
  return first?.startsWith(beginning) === true ? first.slice(beginning.length) : first;
}

/** Matches the worker's report of its program's end, whatever the cause. */
const PROGRAM_END = /\bthe program \S+ (?:exited with code \d+|was killed by \w+)/;

/** Returns the core's `reason` for an exit with the cause from the log: how a program has ended, and the last error. */
export function explainExit(instance: string, reason: string, ending: Ending | undefined): string {
  if (ending !== "exit-code") return reason;
  const lines = readCrashLog(instance, LINES_SEARCHED_MAX);
  const end = lines.findLastIndex((line) => PROGRAM_END.test(line));
  const ofProgram = lines[end]?.match(PROGRAM_END)?.[0];
  if (ofProgram === undefined) return [reason, headlineOf(instance, ending) ?? []].flat().join(": ");
  const error = PROGRAM_EXIT.test(ofProgram) ? errorIn(instance, lines.slice(0, end)).slice(0, 1) : [];
  return [programReason(reason, ofProgram), ...error].join(": ");
}

/**
 * Finds the fatal error in a process's output: the stated reason of a failed start, or else the last error. An error
 * that many other lines follow does not count, because the process survived it.
 */
export function errorIn(instance: string, lines: readonly string[]): string[] {
  const stated = lines.findLastIndex((line) => line.startsWith(failedStart(instance)));
  if (stated !== -1) return lines.slice(stated);
  const printed = lines.findLastIndex((line) => COMPLAINS.test(line));
  const error = printed === -1 ? [] : lines.slice(printed);
  return error.filter((line) => /^\S/.test(line)).length > LINES_SHOWN_MAX ? [] : error;
}

/** Like `errorIn`. If a program has exited, the worker reports only that, so this includes the program's last lines. */
export function causesIn(instance: string, lines: readonly string[]): string[] {
  const reported = lines.findLastIndex((line) => PROGRAM_EXIT.test(line));
  return reported === -1 ? errorIn(instance, lines) : lines.slice(Math.max(0, reported - PROGRAM_ERROR_LINES_MAX));
}

/** Returns only the log lines of the last process. Earlier attempts usually printed the same. */
export function sinceLastAttempt(lines: readonly string[]): string[] {
  const before = lines.slice(0, -1).findLastIndex((line) => ENDS.test(line));
  return lines.slice(before + 1);
}
