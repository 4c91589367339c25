import { type CellError, notStartedError } from "../../../base/mod.ts";
import type { Pool } from "../pool/mod.ts";

/** The delay and the error to inject into one call before it is sent. */
export interface Faults {
  readonly delayMs: number;
  readonly error: CellError | undefined;
}

/** Draws and counts the faults that the routing options inject into one call. No instance is blamed for them. */
export function drawFaults({ endpointSet: { policy }, traffic: { counters } }: Pool, what: string): Faults {
  const { injectDelayMs, injectDelayShare, injectError, injectErrorShare } = policy;
  const isDelayed = injectDelayMs > 0 && Math.random() < injectDelayShare;
  const fails = injectError !== undefined && Math.random() < injectErrorShare;
  if (isDelayed) counters.injectedDelays++;
  if (fails) counters.injectedErrors++;
  const message = `${what}: this error is injected, by inject_error of the routing options`;
  return {
    delayMs: isDelayed ? injectDelayMs : 0,
    error: fails ? notStartedError(injectError, message, { data: { injected: true } }) : undefined,
  };
}
