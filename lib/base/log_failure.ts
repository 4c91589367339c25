import { toCellError } from "./errors.ts";

/**
 * Runs synchronous `work`, whose failure must not stop the caller. Logs an error as "`heading`: message", and then
 * returns undefined.
 */
export function logFailure<T>(log: (line: string) => void, heading: string, work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    return void log(`${heading}: ${toCellError(error).message}`);
  }
}
