import { CellError } from "../base/mod.ts";
import { overtimeMs } from "../schema/mod.ts";

/** The function of a step. */
export type StepFunction = (once: string, signal: AbortSignal) => unknown;

/** The namespace of the UUIDs that `onceOf` derives. Changing it would make the other side repeat effects. */
const ONCE_NAMESPACE = "7c1d5f0e-3b8a-4e62-9a47-d2c6b1f08e35";

/** The idempotency key of a step. It is a UUID, because some services accept nothing else. */
export function onceOf(service: string, workflow: string, key: string, step: string): string {
  return Bun.randomUUIDv5(JSON.stringify([service, workflow, key, step]), ONCE_NAMESPACE);
}

/**
 * Runs one attempt of a step, by the rules for an event's handler. At the timeout `controller` aborts, and the attempt
 * gets `overtimeMs` to end, so that the next does not run beside it. A function that takes the signal may have returned
 * because of it, with half of its work done, so its late result counts as a failure.
 */
export function attempt(
  name: string,
  fn: StepFunction,
  once: string,
  timeoutMs: number,
  controller: AbortController,
): Promise<unknown> {
  const { signal } = controller;
  return new Promise((resolve, reject) => {
    let timer = setTimeout(() => {
      const message = `the step ${name} did not end within ${timeoutMs} ms`;
      controller.abort(new CellError("DEADLINE_EXCEEDED", message, { retryable: true }));
      timer = setTimeout(() => reject(signal.reason), overtimeMs(timeoutMs));
    }, timeoutMs);
    Promise.try(fn, once, signal).then(
      (result) => signal.aborted && fn.length > 1 ? reject(signal.reason) : resolve(result),
      (thrown: unknown) => reject(signal.aborted ? signal.reason : thrown),
    ).finally(() => clearTimeout(timer));
  });
}
