/**
 * Limits a log to `linesMax` lines per time window, and counts the suppressed lines. A window begins with its first
 * line.
 */
export class LineQuota {
  #beganMs = -Infinity;
  #lines = 0;
  #leftOut = 0;

  constructor(private readonly linesMax: number, private readonly windowMs: number) {}

  /**
   * Counts a line. Returns undefined if it must be suppressed, or else the number of lines suppressed just before it.
   */
  take(nowMs: number): number | undefined {
    if (nowMs - this.#beganMs >= this.windowMs) {
      this.#beganMs = nowMs;
      this.#lines = 0;
    }
    if (++this.#lines > this.linesMax) return void this.#leftOut++;
    const leftOut = this.#leftOut;
    this.#leftOut = 0;
    return leftOut;
  }
}
