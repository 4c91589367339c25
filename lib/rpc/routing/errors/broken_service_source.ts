import { type CellError, notStartedError } from "../../../base/mod.ts";

const REASON = "broken file";

/**
 * Returns the error for callers of a service whose file `cell run --watch` cannot currently load. `why` is a clause
 * with the reason.
 */
export function brokenFileError(instance: string, pid: number | undefined, why: string): CellError {
  const watcher = `cell run --watch${pid === undefined ? "" : ` (pid ${pid})`}`;
  return notStartedError(
    "UNAVAILABLE",
    `${instance} does not run: ${why}. ${watcher} starts it when its file changes`,
    { data: { reason: REASON } },
  );
}

/** Whether the error is one of `brokenFileError`. */
export function isBrokenFile({ data }: CellError): boolean {
  return typeof data === "object" && data !== null && "reason" in data && data.reason === REASON;
}
