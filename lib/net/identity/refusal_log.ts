import { CellError, SECOND } from "../../base/mod.ts";

/** Refusals that are told in one REPORT_WINDOW_MS; the rest is counted. A flood of a port must not flood the log as well. */
export const REPORTS_MAX = 10;
const REPORT_WINDOW_MS = 1 * SECOND;

/** Tells of refused connections, no faster than a person can read. */
export class RefusalLog {
  private windowBeganMs = -Infinity;
  private told = 0;
  private unlogged = 0;

  constructor(private readonly tell: (error: CellError) => void) {}

  report(error: CellError): void {
    const nowMs = performance.now();
    if (nowMs - this.windowBeganMs >= REPORT_WINDOW_MS) {
      this.windowBeganMs = nowMs;
      this.told = 0;
    }
    if (this.told >= REPORTS_MAX) {
      this.unlogged++;
      return;
    }
    this.told++;
    const { unlogged: untold } = this;
    this.unlogged = 0;
    this.tell(untold === 0 ? error : withOthers(error, untold));
  }
}

function withOthers(error: CellError, count: number): CellError {
  const { code, message, retryable, data, cause } = error;
  return new CellError(code, `${message} (${count} more were refused before)`, { retryable, data, cause });
}
