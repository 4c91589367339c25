import { MS } from "../../base/mod.ts";

const POLL_MS = 20 * MS;

/** Polls `condition` until it holds. Returns false on timeout. */
export async function holdsWithin(timeoutMs: number, condition: () => boolean | Promise<boolean>): Promise<boolean> {
  for (const endMs = performance.now() + timeoutMs; performance.now() < endMs; await Bun.sleep(POLL_MS)) {
    if (await condition()) return true;
  }
  return false;
}
