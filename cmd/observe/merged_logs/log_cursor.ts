import type { LogLine } from "../../../lib/host/logs/mod.ts";

/** The read position in a log, by its node's clock. A new stream resumes there without repeating a line. */
export class LogCursor {
  /** How many lines of the millisecond `sinceMs` have been read, by instance. */
  readonly #counts = new Map<string, number>();

  constructor(public sinceMs: number) {}

  /** Records that a line has been read. */
  advance({ instance, time }: LogLine): void {
    if (time.getTime() < this.sinceMs) return;
    if (time.getTime() > this.sinceMs) this.#counts.clear();
    this.sinceMs = time.getTime();
    this.#counts.set(instance, (this.#counts.get(instance) ?? 0) + 1);
  }

  /** Yields the log lines that have not been read yet, and advances the cursor. `lines` must begin at `sinceMs`. */
  async *unread(lines: AsyncIterable<LogLine> | Iterable<LogLine>): AsyncGenerator<LogLine, void, void> {
    const beginMs = this.sinceMs;
    const repeated = new Map(this.#counts);
    for await (const line of lines) {
      const count = line.time.getTime() === beginMs ? repeated.get(line.instance) ?? 0 : 0;
      if (count > 0) repeated.set(line.instance, count - 1);
      else {
        this.advance(line);
        yield line;
      }
    }
  }
}
