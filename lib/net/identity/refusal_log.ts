import { CellError, LineQuota, SECOND } from "../../base/mod.ts";

/** Refusals that are told in one REPORT_WINDOW_MS; the rest is counted. A flood of a port must not flood the log as well. */
export const REPORTS_MAX = 10;
const REPORT_WINDOW_MS = 1 * SECOND;

/** Tells of refused connections, no faster than a person can read. */
export class RefusalLog {
  private readonly lines = new LineQuota(REPORTS_MAX, REPORT_WINDOW_MS);

  constructor(private readonly tell: (error: CellError) => void) {}

  report(error: CellError): void {
    const untold = this.lines.take(performance.now());
    if (untold !== undefined) this.tell(untold === 0 ? error : withOthers(error, untold));
  }
}

function withOthers(error: CellError, count: number): CellError {
  const { code, message, retryable, data, cause } = error;
  return new CellError(code, `${message} (${count} more were refused before)`, { retryable, data, cause });
}
