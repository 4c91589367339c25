import { MS } from "./unit_constants.ts";

/**
 * How long a loop may run between two yields to the event loop. With a yield after each step, a loop over many small
 * files would need a thousand turns of a busy event loop.
 */
export const TURN_MS: number = 10 * MS;

/** A function to await after each step of a loop. After every `TURN_MS` it gives the event loop a turn. */
export function turnTaker(): () => Promise<void> | undefined {
  let sinceMs = performance.now();
  const yieldToLoop = async (): Promise<void> => {
    await new Promise<void>((resolve) => setImmediate(resolve));
    sinceMs = performance.now();
  };
  return () => performance.now() - sinceMs < TURN_MS ? undefined : yieldToLoop();
}
