/** A FIFO queue of events, for a loop that handles one at a time. */
export class EventQueue<Event> {
  readonly #waiting: Event[] = [];
  #wake: (() => void) | undefined;

  /** Adds an event. */
  push(event: Event): void {
    this.#waiting.push(event);
    this.#wake?.();
  }

  /** Whether `event` is waiting. */
  has(event: Event): boolean {
    return this.#waiting.includes(event);
  }

  /** Resolves to the next event. */
  async next(): Promise<Event> {
    for (;;) {
      const event = this.#waiting.shift();
      if (event !== undefined) return event;
      await new Promise<void>((resolve) => (this.#wake = resolve));
      this.#wake = undefined;
    }
  }
}
