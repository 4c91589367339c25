import { errorCode } from "./error_code.ts";
import { CellError, type Code, toCellError } from "./errors.ts";

/** Failures that a caller expects: the names of a system call's errors, such as ENOENT, or a class of errors. */
type Expected = readonly string[] | (new (...args: never[]) => Error);

/** The result of synchronous `work`; undefined if it fails as `expected`. Rethrows every other error. */
export function tolerating<T>(expected: Expected, work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    const isExpected = typeof expected === "function"
      ? error instanceof expected
      : expected.includes(errorCode(error) ?? "");
    if (isExpected) return undefined;
    throw error;
  }
}

/**
 * Returns the result of synchronous `work`, or `otherwise` if it throws. Use it only where the kind of error does not
 * matter.
 */
export function orElse<T, U = T>(work: () => T, otherwise: U): T | U {
  try {
    return work();
  } catch {
    return otherwise;
  }
}

/** Returns the result of synchronous `work`. If it fails, throws the error that `explain` makes of the failure. */
export function orThrow<T>(work: () => T, explain: (error: Error) => unknown): T {
  try {
    return work();
  } catch (error) {
    throw explain(error as Error);
  }
}

/** Returns the result of synchronous `work`. If it fails, throws `code` with the message "`attempt`: the failure". */
export function attempting<T>(attempt: string, code: Code, work: () => T): T {
  return orThrow(work, (cause) => new CellError(code, `${attempt}: ${toCellError(cause).message}`, { cause }));
}

/** Whether synchronous `work` ends without an error. */
export function succeeds(work: () => unknown): boolean {
  return orElse(() => {
    work();
    return true;
  }, false);
}
