import { CellError, SECOND } from "../../lib/base/mod.ts";
import { isAbsent } from "../../lib/service/agent_client/mod.ts";

const REFRESH_MS = 1 * SECOND;

/** Yields the result of `ask` every second. Keeps polling while the agent restarts. */
export function pollValues<T>(ask: () => Promise<T>): AsyncGenerator<T, void, void> {
  return watchValues(async function* () {
    for (;; await Bun.sleep(REFRESH_MS)) yield await ask();
  });
}

/** Yields the values of `watch`, and reopens the stream if it breaks. */
export async function* watchValues<T>(watch: () => AsyncGenerator<T, void, void>): AsyncGenerator<T, void, void> {
  for (;;) {
    try {
      yield* watch();
      return;
    } catch (error) {
      if (!isPassing(error)) throw error;
    }
    await Bun.sleep(REFRESH_MS);
  }
}

function isPassing(error: unknown): boolean {
  return error instanceof CellError && error.code === "UNAVAILABLE" && !isAbsent(error);
}
