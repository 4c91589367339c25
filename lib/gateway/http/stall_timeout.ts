import { CellError, MINUTE } from "../../base/mod.ts";

/**
 * How long a method may leave its input stream unread before the call is cancelled. Without this limit, a client's
 * disconnect would never be noticed, because it is queued behind the unread data.
 */
const STALL_MS_MAX = 5 * MINUTE;

/** Passes lines on. Calls `onStall` when the method has not asked for the next one for a long time. */
export async function* withStallTimeout(
  lines: AsyncIterable<string> | Iterable<string>,
  onStall: (error: CellError) => void,
  stallMsMax: number = STALL_MS_MAX,
): AsyncGenerator<string, void, void> {
  let givenAtMs = Infinity;
  const timer = setInterval(() => {
    if (performance.now() - givenAtMs < stallMsMax) return;
    const message = `the method has read nothing of the body for ${STALL_MS_MAX / MINUTE} minutes`;
    onStall(new CellError("DEADLINE_EXCEEDED", message));
    clearInterval(timer);
  }, stallMsMax / 10).unref();
  try {
    for await (const line of lines) {
      givenAtMs = performance.now();
      yield line;
      givenAtMs = Infinity;
    }
  } finally {
    clearInterval(timer);
  }
}
