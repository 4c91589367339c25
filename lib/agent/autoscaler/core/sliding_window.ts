/** The values of a figure during the last `spanMs`. A value holds until the next one. */
export class SlidingWindow {
  #entries: { readonly at: number; readonly value: number }[] = [];

  /** Adds a value, and forgets the values that ended more than `spanMs` ago. */
  add(value: number, now: number, spanMs: number): void {
    if (this.#entries.at(-1)?.value !== value) this.#entries.push({ at: now, value });
    while (this.#entries.length > 1 && this.#entries[1]!.at <= now - spanMs) this.#entries.shift();
  }

  get highest(): number {
    return this.#entries.reduce((highest, { value }) => Math.max(highest, value), -Infinity);
  }

  get lowest(): number {
    return this.#entries.reduce((lowest, { value }) => Math.min(lowest, value), Infinity);
  }

  clear(): void {
    this.#entries = [];
  }
}
