import type { Peer } from "../../net/mod.ts";
import type { EventStamp, Priority } from "../../net/wire/mod.ts";
import type { OpenSpan, StepOwner } from "../recording/mod.ts";
import type { Caller } from "./caller_identity.ts";
import type { HttpRequestContext } from "./http_request.ts";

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
