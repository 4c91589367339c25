import { orElse } from "../../base/mod.ts";
import { lastLines } from "../../host/logs/mod.ts";
import { failedStart } from "../../service/mod.ts";

/** So many lines say what went wrong; the rest is for `cell logs`. */
export const LINES_SHOWN_MAX = 10;
/** The last lines in which the reason of an end is looked for: an error with its causes and their places. */
export const LINES_SEARCHED_MAX = 100;

/** The first line of an error as programs print it; places and properties of the error follow, indented. */
const COMPLAINS = /^(?![\s}]).*(?:error|exception|fail|refused|in use|\bE(?:ACCES|ADDR|CONN|TIMED))/i;
/** How the core's line about the end of a process begins or ends. */
const ENDS =
  /; it is started again |: it is started again, after |^ended: |^crash-looping, given up after |\. Instances wanted from now on: /;
/** How the core's reason ends for a process that has ended itself, and not well. */
const EXITED = /exited with code [1-9]\d*$/;

/** Whether the core's reason says that no process was started. The log then has only the lines of earlier ones. */
export function isSpawnFailure(reason: string): boolean {
  return reason.includes("could not be started: ");
}

/** What the last process of an instance said at its end. Nothing where the log cannot be read. */
export function readCrashLog(instance: string, linesMax: number): string[] {
  return orElse(() => sinceLastAttempt(lastLines(instance, linesMax)), []);
}

/**
 * The error because of which an instance has ended itself, its headline first. Empty if its log has none, or if the `reason`
 * of its state is another one: a signal, or a port that another instance has.
 */
export function lastError(instance: string, reason: string): string[] {
  if (!EXITED.test(reason)) return [];
  const lines = readCrashLog(instance, LINES_SEARCHED_MAX);
  return errorIn(instance, ENDS.test(lines.at(-1) ?? "") ? lines.slice(0, -1) : lines);
}

/** How the reasons begin for which a worker gives up the start of its program. */
const PROGRAM_FAILURE = /^(?:the program |not ready within |a process that it has not started )/;

/** The core's reason, with the worker's exit code replaced by why its program did not start; undefined for other failures. */
export function programReason(reason: string, headline: string | undefined): string | undefined {
  return headline !== undefined && PROGRAM_FAILURE.test(headline) ? reason.replace(EXITED, () => headline) : undefined;
}

/** The first line of `lastError`, without the name of the instance. */
export function headlineOf(instance: string, reason: string): string | undefined {
  const [first] = lastError(instance, reason);
  const beginning = failedStart(instance);
  return first?.startsWith(beginning) === true ? first.slice(beginning.length) : first;
}

/**
 * The error that ended a process, among the lines that it printed: the stated reason of a failed start, else the last error.
 * The process went on after any earlier error, so that was not the reason. Neither was an error before many other lines.
 */
export function errorIn(instance: string, lines: readonly string[]): string[] {
  const stated = lines.findLastIndex((line) => line.startsWith(failedStart(instance)));
  if (stated !== -1) return lines.slice(stated);
  const printed = lines.findLastIndex((line) => COMPLAINS.test(line));
  const error = printed === -1 ? [] : lines.slice(printed);
  return error.filter((line) => /^\S/.test(line)).length > LINES_SHOWN_MAX ? [] : error;
}

/** What the last process said: those before it have said the same. */
export function sinceLastAttempt(lines: readonly string[]): string[] {
  const before = lines.slice(0, -1).findLastIndex((line) => ENDS.test(line));
  return lines.slice(before + 1);
}
