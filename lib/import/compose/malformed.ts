import { CellError } from "../../base/mod.ts";

/** The error for a mistake at a position. `why` must not quote a value, which could be a password. */
export function malformed(at: string, why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `${at}: ${why}`);
}
