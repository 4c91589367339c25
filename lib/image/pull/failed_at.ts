import { amended, type CellError, isDiskFull, toCellError } from "../../base/mod.ts";

/** An error whose message starts with what was attempted. */
export function failedAt(attempt: string, thrown: unknown): CellError {
  const error = toCellError(thrown, isDiskFull(thrown) ? "RESOURCE_EXHAUSTED" : "FAILED_PRECONDITION");
  return amended(error, { message: `${attempt}: ${error.message}` });
}
