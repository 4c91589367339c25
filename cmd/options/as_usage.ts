import { toCellError, UsageError } from "../../lib/base/mod.ts";

/** Runs `read`, and converts its error to a `UsageError`. */
export function asUsage<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new UsageError(toCellError(error).message);
  }
}
