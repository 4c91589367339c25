/**
 * The canonical error codes, as gRPC defines them. Cell uses only these: on the wire, in logs, for exit codes and in
 * `catch` blocks.
 */
export const CODES = [
  "CANCELLED",
  "UNKNOWN",
  "INVALID_ARGUMENT",
  "DEADLINE_EXCEEDED",
  "NOT_FOUND",
  "ALREADY_EXISTS",
  "PERMISSION_DENIED",
  "RESOURCE_EXHAUSTED",
  "FAILED_PRECONDITION",
  "ABORTED",
  "OUT_OF_RANGE",
  "UNIMPLEMENTED",
  "INTERNAL",
  "UNAVAILABLE",
  "DATA_LOSS",
  "UNAUTHENTICATED",
] as const;

/** One of the canonical codes. */
export type Code = (typeof CODES)[number];

/** The optional fields of a `CellError`. */
export interface CellErrorOptions {
  /**
   * Whether the same call may succeed when it is made again, on this or another instance.
   * @default true for UNAVAILABLE, false for every other code
   */
  retryable?: boolean;
  /** Details that reach the remote caller unchanged: any value that MessagePack can encode. */
  data?: unknown;
  /** The underlying error. It is not sent to the remote caller. */
  cause?: unknown;
}

/**
 * The one error type of the project. The message says what was attempted, what was expected, what was found and, where
 * it helps, what to do.
 */
export class CellError extends Error {
  override readonly name = "CellError";
  readonly code: Code;
  readonly retryable: boolean;
  readonly data: unknown;

  constructor(code: Code, message: string, options: CellErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.retryable = options.retryable ?? code === "UNAVAILABLE";
    this.data = options.data;
  }
}

/**
 * Converts a thrown value to a `CellError`. A `CellError` is returned unchanged. Any other error gets `code` and keeps
 * its message, or its name if the message is empty.
 */
export function toCellError(thrown: unknown, code: Code = "UNKNOWN"): CellError {
  if (thrown instanceof CellError) return thrown;
  if (thrown instanceof Error) return new CellError(code, thrown.message || thrown.name, { cause: thrown });
  const message = `a value that is not an Error was thrown: ${printed(thrown)}`;
  // A primitive needs no `cause`, because the message already contains its value.
  return new CellError(code, message, typeof thrown === "object" ? { cause: thrown } : {});
}

/** Returns an error which guarantees that the call was not executed, so that even a call with side effects may be repeated. */
export function notStartedError(
  code: Code,
  message: string,
  options: CellErrorOptions & { data?: object } = {},
): CellError {
  return new CellError(code, message, { ...options, data: { started: false, ...options.data } });
}

/** Whether the error of a call guarantees that the call was not executed: its data has `started: false`. */
export function certainlyNotStarted({ data }: { readonly data?: unknown }): boolean {
  return (data as { started?: unknown } | null | undefined)?.started === false;
}

/** Converts any thrown value to text, including values without a string form and plain objects with a `message`. */
function printed(thrown: unknown): string {
  try {
    const text = String(thrown);
    if (!text.startsWith("[object ")) return text;
    const { message } = thrown as { message?: unknown };
    return typeof message === "string" && message !== "" ? message : "an object";
  } catch {
    return typeof thrown;
  }
}

/** Throws an INTERNAL error when a condition that only a bug can break is broken. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new CellError("INTERNAL", `assertion failed: ${message}`);
}
