import { CellError } from "../../base/mod.ts";

/** Workers that wait until they may run the code of their services, by pid. */
export class StartPermissionWaiters {
  readonly #waiting = new Map<number, () => void>();

  /**
   * Resolves when `proceed` is called for `pid`. A second request replaces the first, and `signal` cancels the wait.
   */
  wait(pid: number, signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const onAbort = () => {
      if (this.#waiting.get(pid) === resolve) this.#waiting.delete(pid);
      reject(new CellError("CANCELLED", `waiting for the turn of pid ${pid}: it has gone`));
    };
    this.#waiting.set(pid, resolve);
    signal?.addEventListener("abort", onAbort, { once: true });
    return promise.finally(() => signal?.removeEventListener("abort", onAbort));
  }

  /** Lets the worker with this pid run the service's code. */
  proceed(pid: number | undefined): void {
    if (pid === undefined) return;
    this.#waiting.get(pid)?.();
    this.#waiting.delete(pid);
  }
}
