import { CellError } from "./errors.ts";
import { tolerating } from "./tolerate_errors.ts";

/** The INVALID_ARGUMENT error for malformed untrusted bytes. */
export class MalformedError extends CellError {
  /** `found` says what was expected and what was there. */
  constructor(found: string) {
    super("INVALID_ARGUMENT", `reading bytes from outside: ${found}`);
  }
}

/** Returns the result of `read`, or undefined if it throws a `MalformedError`. Rethrows other errors. */
export function ifWellFormed<T>(read: () => T): T | undefined {
  return tolerating(MalformedError, read);
}
