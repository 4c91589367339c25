/**
 * A condition variable: `notify` wakes all waiters. A waiter misses no notification between its check and its wait.
 * Cancelled waiters are removed, so a notifier that never fires leaks no memory.
 */
export class Notifier {
  #count = 0;
  readonly #waiting = new Set<() => void>();

  /** The number of notifications so far. */
  get count(): number {
    return this.#count;
  }

  /** The number of waiters. */
  get waiting(): number {
    return this.#waiting.size;
  }

  notify(): void {
    this.#count++;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const resume of waiting) resume();
  }

  /** Resolves when there have been more than `seen` notifications, when `signal` aborts, or after `timeoutMs`. */
  async after(seen: number, signal?: AbortSignal, timeoutMs?: number): Promise<void> {
    if (this.#count > seen || signal?.aborted) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const onAbort = () => resolve();
    this.#waiting.add(resolve);
    signal?.addEventListener("abort", onAbort, { once: true });
    const timer = timeoutMs === undefined ? undefined : setTimeout(resolve, timeoutMs);
    timer?.unref();
    try {
      await promise;
    } finally {
      this.#waiting.delete(resolve);
      signal?.removeEventListener("abort", onAbort);
      clearTimeout(timer);
    }
  }
}
