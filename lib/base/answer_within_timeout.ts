/**
 * Resolves to `answer`, or to what `late` returns when `timeoutMs` have passed without one: undefined by default. Throws as
 * `answer` and `late` do. An answer that comes later is dropped, a failure too.
 */
export async function answerWithin<T, Late = undefined>(
  answer: Promise<T>,
  timeoutMs: number,
  late: () => Late = () => undefined as Late,
): Promise<T | Late> {
  const { promise: timeout, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, timeoutMs);
  try {
    return await Promise.race([answer, timeout.then(late)]);
  } finally {
    clearTimeout(timer);
  }
}
