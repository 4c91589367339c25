import { CellError, orThrow } from "../../base/mod.ts";

/** A DATA_LOSS error for a history or a line that violates the format. */
export class HistoryError extends CellError {
  /** `line` counts from 1. */
  constructor(readonly fault: string, readonly line?: number) {
    super("DATA_LOSS", line === undefined ? fault : `line ${line}: ${fault}`);
  }
}

/** Runs `read`, and adds the line's number to a `HistoryError` that it throws. */
export function atLine<T>(line: number, read: () => T): T {
  return orThrow(read, (error) => error instanceof HistoryError ? new HistoryError(error.fault, line) : error);
}
