import type { AsyncLocalStorage } from "node:async_hooks";
import type { Peer } from "../../net/mod.ts";
import type { HttpRequestContext } from "./http_request.ts";
import type { EventStamp, Priority } from "../../net/wire/mod.ts";
import type { OpenSpan } from "../recording/mod.ts";
import type { ActiveCall } from "./active_call.ts";
import type { Caller } from "./caller_identity.ts";

/** The call that is being answered, as the handler and whatever it calls see it. */
export interface ServerCall {
  /** Epoch milliseconds after which nobody waits for the answer; undefined without a deadline. */
  readonly deadline: number | undefined;
  /** Milliseconds left until the deadline; Infinity without one. */
  remainingMs(): number;
  /** Aborts when the caller cancels or goes away, and at the deadline. Made when it is first asked for. */
  readonly signal: AbortSignal;
  readonly caller: Caller;
  /** Who is at the other end of the connection, as its transport vouches for it. */
  readonly peer: Peer;
  /** W3C `traceparent` of this call; nested calls continue it. */
  readonly trace: string;
  /** Nested calls inherit it. Undefined stands for "medium". */
  readonly priority: Priority | undefined;
  readonly service: string;
  readonly method: string;
  /** Of a call that delivers an event. */
  readonly event?: EventStamp | undefined;
  /** Of a call that a gateway has made for a request below `[cell.http] methods`. */
  readonly request?: HttpRequestContext | undefined;
  /** Of a call that is recorded for the dashboard. */
  readonly recorded?: OpenSpan | undefined;
}

/** Made by the first server: a process that only calls has no use for it. */
let storage: AsyncLocalStorage<ActiveCall> | undefined;

/** Runs `call`'s handler, so that everything it sets off finds its call with `currentCall`. */
export function runAs<R>(call: ActiveCall, run: (call: ActiveCall) => R): R {
  storage ??= new (process.getBuiltinModule("node:async_hooks").AsyncLocalStorage)();
  return storage.run(call, run, call);
}

/** Runs a function as part of no call: what several callers share must not end with the call of the first one. */
export function outsideCalls<R>(run: () => R): R {
  return storage === undefined ? run() : storage.exit(run);
}

/** Runs a function as if its call had been answered: the deadline and the cancellation of that call do not reach it. */
export function detached<R>(run: () => R): R {
  const call = currentActiveCall();
  return call === undefined ? run() : runAs(call.asAnswered(), () => run());
}

/** The call that the running code answers, for clients that inherit from it. */
export function currentActiveCall(): ActiveCall | undefined {
  return storage?.getStore();
}

/** The call that the running code answers, while somebody waits for the answer: what goes on afterwards is on its own. */
export function openCall(): ServerCall | undefined {
  const call = currentActiveCall();
  return call?.isOver ? undefined : call;
}

/** Marks the running call as a health check: it brings no replica nearer to its caller. */
export function markHealthCheck(): void {
  const call = currentActiveCall();
  if (call !== undefined) call.isHealthCheck = true;
}

/** The call that the running code answers; undefined outside of a handler. */
export function currentCall(): ServerCall | undefined {
  return currentActiveCall();
}
