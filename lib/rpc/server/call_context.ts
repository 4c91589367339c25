import { currentActiveCall, runAs } from "./active_call.ts";
import { withScope } from "./key_scope.ts";
import type { ServerCall } from "./server_call.ts";

/** Runs a function as if its call had been answered: the deadline, the cancellation and the key of that call do not reach it. */
export function detached<R>(run: () => R): R {
  const call = currentActiveCall();
  return call === undefined ? withScope(undefined, run) : runAs(call.asAnswered(), () => run());
}

/** Returns the current call, unless it has ended. Work that continues after the answer inherits nothing. */
export function openCall(): ServerCall | undefined {
  const call = currentActiveCall();
  return call?.isOver ? undefined : call;
}

/** Marks the current call as a health check, so that it does not count when replicas are placed near their callers. */
export function markHealthCheck(): void {
  const call = currentActiveCall();
  if (call !== undefined) call.isHealthCheck = true;
}

/** The call that the running code answers; undefined outside of a handler. */
export function currentCall(): ServerCall | undefined {
  return currentActiveCall();
}
