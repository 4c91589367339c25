import { CellError, isDiskFull, toCellError } from "../../base/mod.ts";

const UNCHANGED = "Nothing was changed.";

/** Wraps the failure of `attempt` in an error whose message adds that nothing was changed. */
export function failedAttempt(attempt: string, error: unknown): CellError {
  if (isDiskFull(error)) {
    return new CellError("RESOURCE_EXHAUSTED", `${attempt}: the disk is full. ${UNCHANGED} Make room and try again.`, {
      cause: error,
    });
  }
  const { code, message } = toCellError(error);
  const isOurs = error instanceof CellError;
  const sentences = message.replace(/\.$/, "") + (/nothing was changed/i.test(message) ? "." : `. ${UNCHANGED}`);
  return new CellError(isOurs ? code : "FAILED_PRECONDITION", `${attempt}: ${sentences}`, { cause: error });
}

/** Returns the error for a file that is not a backup or is corrupt. */
export function unusableBackup(why: string): CellError {
  return new CellError("DATA_LOSS", why);
}
