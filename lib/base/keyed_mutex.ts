/**
 * One mutex for each key. Tasks with the same key run in order of arrival; tasks with different keys run concurrently.
 */
export class KeyedMutex {
  /** By key: a promise that resolves when the last queued task has ended. It never rejects. */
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

  /** Resolves when all tasks queued so far have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#ends.values());
  }
}
