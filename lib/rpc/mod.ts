/**
 * Calls between processes. A server answers them with functions, a client makes them, over any `Link`.
 * `docs/protocol.md` has the bytes, `docs/calls.md` the way of a call through the files, and a schema (`lib/schema`)
 * says what a method takes and gives.
 *
 * **A call pays only for what it uses.**
 * - Arguments are encoded into the link's buffer, behind a header that is patched afterwards. They are decoded from the
 *   chunk as it came in.
 * - A deadline is an entry in a coarse bucket (`deadline_queue.ts`), not a timer. One that is seconds away is not even
 *   that before the call has lived for a while (`deadline_sweep.ts`).
 * - The clock is read only for what needs it (`latency_sampler.ts`). Calls in flight are found without hashing
 *   (`call_table.ts`). One object per connection (`Fallback`), not one promise per call, says what to do about a
 *   failure.
 * - Frames leave first, and the books are kept while they travel: a plain request before its promise is made, an answer
 *   before its call is counted.
 * - An AbortController, a trace id and the caller's identity are made when the handler asks for them. Streams, nesting
 *   and waiting have code of their own, which a plain call never enters.
 *
 * **Waiting.** A client queues calls while the connection or the server's limit takes no more. A server queues them by
 * priority (`call_queue.ts`): when a method has its limit of running calls (`method_gate.ts`), which may follow its
 * latency (`concurrency_limit.ts`), and while handlers keep the processor busy (`handler_slices.ts`). A stream waits
 * for credit in bytes: its source is asked for an item only when that item may be sent (`outgoing_stream.ts`,
 * `incoming_stream.ts`). A server stops reading from a client that does not take its answers. A client always reads, or
 * two full directions would wait for each other.
 *
 * **Every call ends, exactly once on each side**: by its answer, its deadline, cancellation or the loss of the
 * connection. `active_call.ts` and `pending_call.ts` draw the states. When a call ends early, its handler hears it from
 * `AbortSignal`, the `return` of its generator and the streams that it reads, and the calls that it has made itself end
 * too. A handler that goes on nevertheless is counted as abandoned. At a limit its method is refused.
 *
 * **Errors say whether anything happened.** `data.started === false` promises that the call was not executed: it was
 * refused, it never left, or the server's goaway excludes it. Only Cell's own code may promise that. A handler that
 * passes on such an error of a nested call does not (`active_call.ts`). So every layer above may retry on it without
 * knowing the method.
 *
 * **Peers are not trusted.** `lib/net/wire` checks frames, compiled codecs check payloads, and every table has a limit with
 * a name (`call_limits.ts`). A broken rule ends the connection on which it was broken, and no other, with a goaway that
 * names the rule.
 *
 * **Without the event loop.** `callSync` takes the link's news in until its call is over (`sync_call.ts`). Only a link
 * in shared memory can do that, and only between frames: user code that runs while a frame is read or written is
 * refused.
 *
 * **Turned down.** gRPC and HTTP/2: grpc-js takes several times as long as the Unix socket below it. One connection per
 * call. JSON. Callbacks with a message bus in between, which loses deadlines and back-pressure.
 *
 * Deadlines are measured on the monotonic clock. With many calls at once, a call costs 0.6 us beside what moves its
 * bytes, promises, codecs and both sides included (`bun bench/load/rpc_cost.ts`).
 *
 * A new transport has to pass the suite in `testing/conformance.ts` before it may carry calls. Most other tests of calls run
 * over every transport too (`testing/test_transports.ts`).
 */
export { type ClientOptions, createClient, type RpcClient } from "./client.ts";
export { DEFAULT_LIMITS, DEFAULT_TIMEOUT_MS } from "./call_limits.ts";
export type { CallOptions, FailedCall, Fallback } from "./pending_call.ts";
export { type CallObserver, OVERTAKEN, type RunningCall } from "./call_observer.ts";
export { isNewerCall } from "./client_connection.ts";
export { LineWatch } from "./line_watch.ts";
export { writeError } from "./error_payload.ts";
export { LatencyHistogram } from "./latency_histogram.ts";
export type { CallTiming, Hello, MethodStats, ServerStats } from "./reflection.ts";
export type { Handler, HandlerOptions } from "./served_method.ts";
export { createServer, type RpcServer, type ServerLogEntry, type ServerOptions } from "./server.ts";
export { serverLatencies } from "./server_latencies.ts";
export { maybeStarted, notStarted } from "./not_started.ts";
export { markNested } from "./nested_error.ts";
export type { ProcessOrigin } from "./caller.ts";
export { currentCall, openCall, outsideCalls } from "./server_call.ts";
export {
  childContext,
  continueTrace,
  isSampled,
  readTraceparent,
  SAMPLED_SHARE,
  type Span,
  type TraceContext,
  type Tracer,
  writeTraceparent,
} from "./trace.ts";
