import type { AsyncLocalStorage } from "node:async_hooks";
import type { Peer } from "../../net/mod.ts";
import type { HttpRequestContext } from "./http_request.ts";
import type { EventStamp, Priority } from "../../net/wire/mod.ts";
import type { OpenSpan, StepOwner } from "../recording/mod.ts";
import type { ActiveCall } from "./active_call.ts";
import type { Caller } from "./caller_identity.ts";

/** The call that is being answered, as the handler and whatever it calls see it. */
export interface ServerCall extends StepOwner {
  /** The call's deadline in epoch milliseconds; undefined if it has none. */
  readonly deadline: number | undefined;
  /** Milliseconds left until the deadline; Infinity without one. */
  remainingMs(): number;
  /** Aborts when the caller cancels or goes away, and at the deadline. Made when it is first asked for. */
  readonly signal: AbortSignal;
  readonly caller: Caller;
  /** The identity of the other end of the connection, as verified by the transport. */
  readonly peer: Peer;
  /** W3C `traceparent` of this call; nested calls continue it. */
  readonly trace: string;
  /** The call's priority, which nested calls inherit. Undefined means "medium". */
  readonly priority: Priority | undefined;
  readonly service: string;
  readonly method: string;
  /** The event's metadata, if the call delivers an event. */
  readonly event?: EventStamp | undefined;
  /** The HTTP request, if a gateway has made this call for a path under `[cell.http] methods`. */
  readonly request?: HttpRequestContext | undefined;
  /** The id of the HTTP request that caused this call: 16 hex digits. Nested calls inherit it. */
  readonly requestId?: string | undefined;
  /** The call's dashboard span, if it is recorded. */
  readonly recorded?: OpenSpan | undefined;
}

/** Holds the current call. It is created on first use, because a pure client does not need it. */
let storage: AsyncLocalStorage<ActiveCall> | undefined;

/** Runs a function with `call` as the current call, for it and all asynchronous work that it starts. */
export function runAs<R>(call: ActiveCall, run: (call: ActiveCall) => R): R {
  storage ??= new (process.getBuiltinModule("node:async_hooks").AsyncLocalStorage)();
  return storage.run(call, run, call);
}

/**
 * Runs a function without a current call. Use it for work that several callers share, which must not be cancelled with
 * the first one's call.
 */
export function outsideCalls<R>(run: () => R): R {
  return storage === undefined ? run() : storage.exit(run);
}

/** Runs a function as if its call had been answered: the deadline and the cancellation of that call do not reach it. */
export function detached<R>(run: () => R): R {
  const call = currentActiveCall();
  return call === undefined ? run() : runAs(call.asAnswered(), () => run());
}

/** Returns the current call with its internals, for nested calls that inherit from it. */
export function currentActiveCall(): ActiveCall | undefined {
  return storage?.getStore();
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
