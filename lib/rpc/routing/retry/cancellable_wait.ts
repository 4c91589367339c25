import { answerWithin, CellError } from "../../../base/mod.ts";

/** The longest delay of a timer, since the runtime stores it in 31 bits. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/**
 * Like `answerWithin`, for a step before a call is sent. If `signal` aborts, it throws CANCELLED, or DEADLINE_EXCEEDED
 * if that is the signal's reason. `what` names the call in the error.
 */
export async function waitFor<T, Late>(
  answer: Promise<T>,
  what: string,
  timeoutMs: number,
  signal: AbortSignal | undefined,
  late: () => Late,
): Promise<T | Late> {
  const { promise: cancelled, reject } = Promise.withResolvers<never>();
  const onAbort = () => {
    const options = { cause: signal?.reason, data: { started: false } };
    const isLate = options.cause instanceof CellError && options.cause.code === "DEADLINE_EXCEEDED";
    const why = isLate ? "the deadline passed" : "cancelled";
    reject(new CellError(isLate ? "DEADLINE_EXCEEDED" : "CANCELLED", `${what}: ${why} before it started`, options));
  };
  signal?.addEventListener("abort", onAbort, { once: true });
  if (signal?.aborted) onAbort();
  try {
    const either = Promise.race([answer, cancelled]);
    return await (timeoutMs > TIMER_MS_MAX ? either : answerWithin(either, timeoutMs, late));
  } finally {
    signal?.removeEventListener("abort", onAbort);
  }
}

/** Resolves after `delayMs`; throws as `waitFor`. */
export function wait(delayMs: number, what: string, signal: AbortSignal | undefined): Promise<void> {
  return waitFor(new Promise<void>(() => {}), what, delayMs, signal, () => {});
}
