import { currentCall, type Handler } from "../../rpc/mod.ts";

/**
 * Wraps a scheduled method so that it ignores a repeated delivery of the event that it has just finished. That happens
 * when the agent restarts during a run.
 */
export function oncePerEvent(fn: Handler["fn"]): Handler["fn"] {
  let finishedId: string | undefined;
  return async function (this: unknown): Promise<unknown> {
    const id = currentCall()?.event?.id;
    if (id !== undefined && id === finishedId) return undefined;
    const result: unknown = await fn.call(this);
    finishedId = id ?? finishedId;
    return result;
  };
}
