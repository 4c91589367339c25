import { amended, type CellError, LineQuota, SECOND } from "../../base/mod.ts";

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
    if (untold === undefined) return;
    const message = `${error.message} (${untold} more were refused before)`;
    this.tell(untold === 0 ? error : amended(error, { message, cause: error.cause }));
  }
}
