/** Durations are counted in steps of 2 %, from a microsecond on. */
const STEP = Math.log(1.02);
const DURATION_MS_MIN = 0.001;

/** The durations of a recent span, kept as one histogram for each slice of it. */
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

  /** The number of durations and their median, which is 0 without any. */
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
