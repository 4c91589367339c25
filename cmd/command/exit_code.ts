import {
  AmbiguousName,
  CellError,
  certainlyNotStarted,
  type Code,
  OutcomeError,
  UsageError,
} from "../../lib/base/mod.ts";

/** Every exit code of the binary; `cell help exit-codes` documents them. */
export const EXIT = {
  ok: 0,
  failed: 1,
  usage: 2,
  missing: 3,
  deadline: 4,
  refused: 5,
  /** Exit codes of `cell kv` and `cell dht`: the key does not exist, or the conditions of a write did not hold. */
  noKey: 6,
  conditionFailed: 7,
  /**
   * Exit codes of `cell lock`, as in timeout(1) and the shells. Otherwise it exits with the code of the command that it
   * ran.
   */
  lockTaken: 124,
  lockLost: 125,
  notExecutable: 126,
  noProgram: 127,
} as const;

/** The error codes that have the same exit code regardless of who threw the error. The default exit code is 1. */
const BY_CODE: Partial<Record<Code, number>> = {
  DEADLINE_EXCEEDED: EXIT.deadline,
  PERMISSION_DENIED: EXIT.refused,
  UNAUTHENTICATED: EXIT.refused,
};

/** Codes that mean "no such service, method or instance", unless the method itself threw them. */
const MISSING: ReadonlySet<Code> = new Set<Code>(["NOT_FOUND", "UNIMPLEMENTED", "UNAVAILABLE"]);

const answered = new WeakSet<Error>();

/**
 * Marks a call's error as thrown by the method itself, so that a NOT_FOUND gives exit code 1 instead of the code for a
 * missing service. Does not mark the error of a call that never started.
 */
export function markAnswered(error: unknown): unknown {
  if (error instanceof CellError && !certainlyNotStarted(error)) answered.add(error);
  return error;
}

/** Whether the called method itself threw the error. */
export function isAnswered(error: Error): boolean {
  return answered.has(error);
}

/** The exit code that tells a script what went wrong. */
export function exitCodeOf(error: unknown): number {
  if (error instanceof UsageError || error instanceof AmbiguousName) return EXIT.usage;
  if (error instanceof OutcomeError) return error.exitCode;
  if (!(error instanceof CellError)) return EXIT.failed;
  const fixed = BY_CODE[error.code];
  if (fixed !== undefined) return fixed;
  return MISSING.has(error.code) && !isAnswered(error) ? EXIT.missing : EXIT.failed;
}
