/**
 * The pause between two polls of a condition. It grows to a share of the time waited: a poll may start a process, and polls
 * without a pause take the processor from what is waited for.
 */
const PAUSE_MS_MIN = 10;
const PAUSE_MS_MAX = 200;
const PAUSE_SHARE = 0.1;
/** A poll that starts a process takes a core while it runs, so the pause after it is twice its duration, up to this. */
const PAUSE_AFTER_SLOW_POLL_MS_MAX = 500;
/**
 * A test that waits longer than this for a condition has found a defect, also on a machine that is slow and busy: only a test
 * that fails takes so long. Tests that wait are given more, so that it is the condition that is named.
 */
export const WAIT_MS_MAX = 60_000;

/** Resolves with the first truthy answer of `condition`; for conditions that nothing announces. `what` may say how far it came. */
export async function until<T>(
  condition: () => T | Promise<T>,
  what: string | (() => string),
  waitMs = WAIT_MS_MAX,
): Promise<NonNullable<T>> {
  const startedAtMs = performance.now();
  for (;;) {
    const polledAtMs = performance.now();
    const answer = await condition();
    if (answer) return answer;
    const waitedMs = performance.now() - startedAtMs;
    if (waitedMs > waitMs) {
      throw new Error(`waited ${waitMs} ms for ${typeof what === "string" ? what : what()}`);
    }
    await Bun.sleep(Math.max(
      PAUSE_MS_MIN,
      Math.min(waitedMs * PAUSE_SHARE, PAUSE_MS_MAX),
      Math.min(2 * (performance.now() - polledAtMs), PAUSE_AFTER_SLOW_POLL_MS_MAX),
    ));
  }
}

/** Like `until`, for a condition that may throw at first. A timeout names the last error. */
export function untilAnswered<T>(
  condition: () => Promise<T>,
  what: string,
  waitMs = WAIT_MS_MAX,
): Promise<NonNullable<T>> {
  let failure = "";
  const attempt = (): Promise<T | undefined> =>
    condition().catch((error: unknown) => void (failure = `. The last error: ${error}`));
  return until(attempt, () => what + failure, waitMs);
}
