import { orThrow, toCellError, UsageError } from "../../lib/base/mod.ts";

/** Runs `read`, and converts its error to a `UsageError`. */
export function asUsage<T>(read: () => T): T {
  return orThrow(read, (error) => new UsageError(toCellError(error).message));
}
