/**
 * The one way to wait for a condition. Each function asks at once, and again after each pause until the time is up, so the last
 * answer is not older than the deadline. A timeout of `Infinity` sets no deadline. A question in progress is never cut off.
 */
import { answerWithin } from "./answer_within_timeout.ts";
import { Notifier } from "./notifier.ts";
import { MS } from "./unit_constants.ts";

const INTERVAL_MS = 20 * MS;

/** When a wait asks again, and what ends it early. */
export interface WaitOptions {
  /** The pause between two questions, or a function that gives each pause. @default 20 ms, or no limit with `changed` */
  readonly intervalMs?: number | (() => number);
  /** Ends a pause. Pass it if the answer depends on state of this process. */
  readonly changed?: Notifier;
  /** Ends the wait as a timeout does, but without a further question. */
  readonly signal?: AbortSignal | undefined;
}

/** Calls `read` until its value `isFinal`. Returns the last value, also on timeout. Throws as `read` and `isFinal` do. */
export async function pollWithin<T>(
  timeoutMs: number,
  read: () => T | Promise<T>,
  isFinal: (value: T) => boolean | Promise<boolean>,
  { changed, intervalMs = changed === undefined ? INTERVAL_MS : Infinity, signal }: WaitOptions = {},
): Promise<T> {
  for (const endMs = performance.now() + timeoutMs;;) {
    const seen = changed?.count ?? 0;
    const value = await read();
    if (await isFinal(value) || performance.now() >= endMs) return value;
    const wantedMs = typeof intervalMs === "number" ? intervalMs : intervalMs();
    const pauseMs = Math.max(1, Math.min(wantedMs, Math.ceil(endMs - performance.now())));
    await pause(changed ?? new Notifier(), seen, pauseMs, signal);
    if (signal?.aborted) return value;
  }
}

/** Waits until `condition` holds. Returns false on timeout. */
export function holdsWithin(
  timeoutMs: number,
  condition: () => boolean | Promise<boolean>,
  options?: WaitOptions,
): Promise<boolean> {
  return pollWithin(timeoutMs, condition, (holds) => holds, options);
}

/** Repeats `attempt` while its error `isTransient`, and returns its result. Throws any other error, and the last on timeout. */
export async function retryWithin<T>(
  timeoutMs: number,
  attempt: () => Promise<T>,
  isTransient: (error: unknown) => boolean | Promise<boolean>,
  options?: WaitOptions,
): Promise<T> {
  const [last] = await pollWithin(
    timeoutMs,
    () => Promise.allSettled([(async () => await attempt())()]),
    async ([outcome]) => outcome.status === "fulfilled" || !await isTransient(outcome.reason),
    options,
  );
  if (last.status === "rejected") throw last.reason;
  return last.value;
}

function pause(changed: Notifier, seen: number, durationMs: number, signal: AbortSignal | undefined): Promise<void> {
  if (durationMs === Infinity) return changed.after(seen, signal);
  // The notifier's timeout removes the waiter, but does not keep the process alive.
  return answerWithin(changed.after(seen, signal, durationMs), durationMs);
}
