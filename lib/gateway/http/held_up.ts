import { CellError, MINUTE } from "../../base/mod.ts";

/** A client's goodbye waits behind its unread data, so a method that has stopped reading would never learn of it. */
const HELD_UP_MS_MAX = 5 * MINUTE;

/** Passes lines on. Calls `onHeldUp` when the method has not asked for the next one for a long time. */
export async function* watchedLines(
  lines: AsyncIterable<string> | Iterable<string>,
  onHeldUp: (error: CellError) => void,
  heldUpMsMax: number = HELD_UP_MS_MAX,
): AsyncGenerator<string, void, void> {
  let givenAtMs = Infinity;
  const timer = setInterval(() => {
    if (performance.now() - givenAtMs < heldUpMsMax) return;
    const message = `the method has read nothing of the body for ${HELD_UP_MS_MAX / MINUTE} minutes`;
    onHeldUp(new CellError("DEADLINE_EXCEEDED", message));
    clearInterval(timer);
  }, heldUpMsMax / 10).unref();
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
