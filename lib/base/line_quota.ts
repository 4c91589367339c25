/** Lets a log have `linesMax` lines in a window of time, and counts the rest. A window begins with its first line. */
export class LineQuota {
  #beganMs = -Infinity;
  #lines = 0;
  #leftOut = 0;

  constructor(private readonly linesMax: number, private readonly windowMs: number) {}

  /** Undefined if this line is to be left out; otherwise the number of lines that were left out just before it. */
  take(nowMs: number): number | undefined {
    if (nowMs - this.#beganMs >= this.windowMs) [this.#beganMs, this.#lines] = [nowMs, 0];
    if (++this.#lines > this.linesMax) return void this.#leftOut++;
    const leftOut = this.#leftOut;
    this.#leftOut = 0;
    return leftOut;
  }
}
