/** Runs the work of one key one after the other, in the order of arrival. Different keys do not wait for each other. */
export class KeyedMutex {
  /** By key: the end of the work that came last. It never rejects. */
  readonly #ends = new Map<string, Promise<unknown>>();

  /** Runs `work` when all earlier work of `key` has ended, whether that failed or not. */
  run<T>(key: string, work: () => Promise<T>): Promise<T> {
    const result = (this.#ends.get(key) ?? Promise.resolve()).then(work);
    const end: Promise<unknown> = result.catch(() => {}).then(() =>
      this.#ends.get(key) === end && this.#ends.delete(key)
    );
    this.#ends.set(key, end);
    return result;
  }

  /** Resolves when all work that has come so far has ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#ends.values());
  }
}
