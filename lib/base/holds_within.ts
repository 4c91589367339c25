import { MS } from "./unit_constants.ts";

const POLL_MS = 20 * MS;

/** Polls `condition` until it holds. Returns false on timeout. */
export async function holdsWithin(timeoutMs: number, condition: () => boolean | Promise<boolean>): Promise<boolean> {
  for (const endMs = performance.now() + timeoutMs; performance.now() < endMs;) {
    if (await condition()) return true;
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  return false;
}
