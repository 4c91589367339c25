/** The width of a bucket: 2 % on a logarithmic scale that starts at one microsecond. */
const STEP = Math.log(1.02);
const DURATION_MS_MIN = 0.001;

/** A histogram of durations over a sliding time window, stored as one histogram for each slice of the window. */
export class SlidingHistogram {
  #slices: { readonly index: number; readonly counts: Map<number, number> }[] = [];

  constructor(private readonly sliceMs: number, private readonly slices: number) {}

  add(durationMs: number, nowMs: number): void {
    const index = Math.floor(nowMs / this.sliceMs);
    if (this.#slices.at(-1)?.index !== index) this.#slices = [...this.#recent(nowMs), { index, counts: new Map() }];
    const { counts } = this.#slices.at(-1)!;
    const step = Math.round(Math.log(Math.max(durationMs, DURATION_MS_MIN)) / STEP);
    counts.set(step, (counts.get(step) ?? 0) + 1);
  }

  /** Returns the number of durations in the window and their median, which is 0 if the window is empty. */
  summary(nowMs: number): { count: number; medianMs: number } {
    const steps = this.#recent(nowMs).flatMap(({ counts }) => [...counts]).sort(([a], [b]) => a - b);
    const count = steps.reduce((sum, [, times]) => sum + times, 0);
    let seen = 0;
    const median = steps.find(([, times]) => (seen += times) * 2 >= count);
    return { count, medianMs: median === undefined ? 0 : Math.exp(median[0] * STEP) };
  }

  #recent(nowMs: number): { readonly index: number; readonly counts: Map<number, number> }[] {
    return this.#slices.filter(({ index }) => index >= Math.floor(nowMs / this.sliceMs) - this.slices);
  }
}
