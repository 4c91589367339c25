import { CellError } from "../../base/mod.ts";

/** Workers that wait until they may run the code of their services, by pid. */
export class StartPermissionWaiters {
  readonly #waiting = new Map<number, () => void>();

  /** Resolves with `proceed`. A worker that asks again waits once; one that has gone waits no more. */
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

  /** The worker with this pid may go on. */
  proceed(pid: number | undefined): void {
    if (pid === undefined) return;
    this.#waiting.get(pid)?.();
    this.#waiting.delete(pid);
  }
}
