import { toCellError } from "./errors.ts";

/** Runs synchronous `work`, whose failure must not stop the caller. Logs an error as "`heading`: message". */
export function logFailure(log: (line: string) => void, heading: string, work: () => void): void {
  try {
    work();
  } catch (error) {
    log(`${heading}: ${toCellError(error).message}`);
  }
}
