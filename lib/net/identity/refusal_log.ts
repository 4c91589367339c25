import { CellError, LineQuota, SECOND } from "../../base/mod.ts";

/**
 * The maximum number of refusals logged per REPORT_WINDOW_MS. The rest are only counted, so that a flooded port does
 * not flood the log.
 */
export const REPORTS_MAX = 10;
const REPORT_WINDOW_MS = 1 * SECOND;

/** A rate-limited log of refused connections. */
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
