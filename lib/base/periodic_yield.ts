import { MS } from "./unit_constants.ts";

/**
 * How long a loop may run between two yields to the event loop. With a yield after each step, a loop over many small
 * files would need a thousand turns of a busy event loop.
 */
export const YIELD_INTERVAL_MS: number = 10 * MS;

/** Returns a function to await after each step of a loop. It yields to the event loop every `YIELD_INTERVAL_MS`. */
export function periodicYield(): () => Promise<void> | undefined {
  let sinceMs = performance.now();
  const yieldToLoop = async (): Promise<void> => {
    await new Promise<void>((resolve) => setImmediate(resolve));
    sinceMs = performance.now();
  };
  return () => performance.now() - sinceMs < YIELD_INTERVAL_MS ? undefined : yieldToLoop();
}
