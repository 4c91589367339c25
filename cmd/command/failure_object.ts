import { CellError, type Code, errorCode, OutcomeError, reasonOf, UsageError } from "../../lib/base/mod.ts";
import { isServiceAway } from "../../lib/rpc/routing/mod.ts";
import { toJson } from "../../lib/schema/json/mod.ts";
import { EXIT, isAnswered } from "./exit_code.ts";

/** A failure as a command prints it with `--json`. */
export interface FailureObject {
  readonly code: Code;
  /** A cause that is finer than the code, such as "no-majority". */
  readonly reason: string | null;
  readonly message: string;
  /** Whether the same command may succeed later. */
  readonly retryable: boolean;
  /** The data that the called method attached to its error. */
  readonly data?: unknown;
}

/** The codes of failures that only have an exit code. */
const BY_EXIT_CODE: Readonly<Record<number, Code>> = {
  [EXIT.usage]: "INVALID_ARGUMENT",
  [EXIT.missing]: "NOT_FOUND",
  [EXIT.deadline]: "DEADLINE_EXCEEDED",
  [EXIT.refused]: "PERMISSION_DENIED",
  [EXIT.noKey]: "NOT_FOUND",
  [EXIT.conditionFailed]: "ABORTED",
  [EXIT.lockTaken]: "UNAVAILABLE",
  [EXIT.lockLost]: "ABORTED",
  [EXIT.notExecutable]: "PERMISSION_DENIED",
  [EXIT.noProgram]: "NOT_FOUND",
};

/** The codes of failed system calls. */
const BY_ERRNO: Readonly<Record<string, Code>> = {
  ENOENT: "NOT_FOUND",
  EEXIST: "ALREADY_EXISTS",
  EACCES: "PERMISSION_DENIED",
  EPERM: "PERMISSION_DENIED",
  ENOSPC: "RESOURCE_EXHAUSTED",
};

/** Converts any thrown value to the object that scripts read. */
export function failureObject(error: unknown): FailureObject {
  const message = error instanceof Error ? error.message : String(error);
  if (error instanceof CellError) {
    const { code, retryable } = error;
    return { code, reason: reasonOf(error)?.kind ?? null, message, retryable, ...methodData(error) };
  }
  if (error instanceof UsageError) return { code: "INVALID_ARGUMENT", reason: "usage", message, retryable: false };
  const code = error instanceof OutcomeError
    ? BY_EXIT_CODE[error.exitCode] ?? "FAILED_PRECONDITION"
    : BY_ERRNO[errorCode(error) ?? ""] ?? "UNKNOWN";
  return { code, reason: null, message, retryable: code === "UNAVAILABLE" };
}

/** Returns the data that a method attached to its error. The data of Cell's own errors is not for users. */
export function methodData(error: CellError): { data?: unknown } {
  // A method may rethrow the error of its own call to an unreachable service, whose data is Cell's.
  if (!isAnswered(error) || isServiceAway(error) || error.data === undefined || error.data === null) return {};
  // A refused signature comes with the method's types, for the client.
  if ((error.data as { reason?: unknown }).reason === "gene") return {};
  return { data: toJson(error.data, { kind: "unknown" }, {}) };
}
