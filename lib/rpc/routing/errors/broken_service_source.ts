import { CellError } from "../../../base/mod.ts";

const REASON = "broken file";

/**
 * Returns the error for callers of a service whose file `cell run --watch` cannot currently load. `why` is a clause
 * with the reason.
 */
export function brokenFileError(instance: string, pid: number | undefined, why: string): CellError {
  const watcher = `cell run --watch${pid === undefined ? "" : ` (pid ${pid})`}`;
  return new CellError("UNAVAILABLE", `${instance} does not run: ${why}. ${watcher} starts it when its file changes`, {
    data: { started: false, reason: REASON },
  });
}

/** Whether the error is one of `brokenFileError`. */
export function isBrokenFile({ data }: CellError): boolean {
  return typeof data === "object" && data !== null && "reason" in data && data.reason === REASON;
}
