/**
 * The conventions that client and server share above the frames of `lib/net/wire`: the limits, the reserved methods of
 * every server (`reflection_messages.ts`), the payload of an error, the reasons for a cancellation, and the W3C trace
 * context.
 *
 * **An error says whether the call may have run.** `data.started === false` guarantees that the call was not executed:
 * it was refused, it was never sent, or the server's goaway frame shows that it was not accepted. Only Cell's own code
 * may set that mark; it is removed when a handler rethrows the error of a nested call (`../server/active_call.ts`). So
 * every layer above may retry such a call without knowing the method. A built-in service that refuses a call in its
 * handler sets the mark with `ownRefusal`.
 */
export * from "./call_limits.ts";
export { LATE, OVERTAKEN } from "./cancel_error_constants.ts";
export { readError, writeError } from "./error_payload.ts";
export { markNested, passedOn } from "./nested_call_error.ts";
export { noMethodError } from "./no_method_error.ts";
export { isOwnRefusal, maybeStarted, notStarted, ownRefusal } from "./not_started_error.ts";
export * from "./reflection_messages.ts";
export * from "./trace_context.ts";
export * from "./proxy_calls.ts";
export { isTransient, markTransient, markUnserved } from "./transient_error.ts";
export { generalError, isUnplanned } from "./general_error.ts";
