/**
 * Calls between processes. A server answers them with functions, a client makes them, over any `Link`.
 * `docs/internals/protocol.md` has the bytes, `docs/internals/life-of-a-call.md` the way of a call through the files, and a schema (`lib/schema`)
 * says what a method takes and gives.
 *
 *     call_conventions/ limits, reserved methods, error payloads, trace context
 *     connection/       deadlines, streams and keep-alive, for both ends
 *     admission/        queues, concurrency limits and load shedding of a server
 *     stats/            latency histograms and counters of a server
 *     recording/        keeps a few spans in memory, for the dashboard
 *     server/           answers calls
 *     client/           makes calls over one link
 *     routing/          the client of a service: balancing, connection pool, retries, hedging
 *     tracing/          sends spans to an OpenTelemetry collector
 *     load_generator/   puts a method under load and measures it
 *
 * **A call pays only for what it uses.**
 * - Arguments are encoded into the link's buffer, behind a header that is patched afterwards. They are decoded from the
 *   chunk as it came in.
 * - A deadline is an entry in a coarse bucket (`connection/deadline_queue.ts`), not a timer. One that is seconds away is not even
 *   that before the call has lived for a while (`connection/deadline_sweep.ts`).
 * - The clock is read only for what needs it (`stats/latency_sampler.ts`). Calls in flight are found without hashing
 *   (`connection/call_table.ts`). One object per connection (`Fallback`), not one promise per call, says what to do about a
 *   failure.
 * - Frames leave first, and the counting is done while they travel: a plain request before its promise is made, an answer
 *   before its call is counted.
 * - An AbortController, a trace id and the caller's identity are made when the handler asks for them. Streams, nesting
 *   and waiting have code of their own, which a plain call never enters.
 *
 * **Waiting.** A client queues calls while the connection or the server's limit takes no more. A server queues them by
 * priority (`admission/call_queue.ts`): when a method has its limit of running calls (`admission/method_concurrency_limiter.ts`),
 * which may follow its latency (`admission/adaptive_concurrency_limit.ts`), and while handlers keep the processor busy
 * (`admission/time_slicer.ts`). A stream waits for credit in bytes: its source is asked for an item only when that item
 * may be sent (`connection/outgoing_stream.ts`, `connection/incoming_stream.ts`). A server stops reading from a client
 * that does not take its answers. A client always reads, or two full directions would wait for each other.
 *
 * **Every call ends, exactly once on each side**: by its answer, its deadline, cancellation or the loss of the
 * connection. `server/active_call.ts` and `client/pending_call.ts` draw the states. When a call ends early, its handler
 * hears it from `AbortSignal`, the `return` of its generator and the streams that it reads, and the calls that it has
 * made itself end too. A handler that goes on nevertheless is counted as abandoned. At a limit its method is refused.
 *
 * **Proxy methods** carry HTTP and TCP. `call_conventions/proxy_calls.ts` says how their figures, errors and limits differ, and
 * `connection/pushed_stream.ts` is their result stream.
 *
 * **Peers are not trusted.** `lib/net/wire` checks frames, compiled codecs check payloads, and every table has a limit with
 * a name (`call_conventions/call_limits.ts`). A broken rule ends the connection on which it was broken, and no other,
 * with a goaway that names the rule.
 *
 * **Turned down.** gRPC and HTTP/2: grpc-js takes several times as long as the Unix socket below it. One connection per
 * call. JSON. Callbacks with a message bus in between, which loses deadlines and back-pressure.
 *
 * Deadlines are measured on the monotonic clock. With many calls at once, a call costs 0.6 us beside what moves its
 * bytes, promises, codecs and both sides included (`bun bench/load/rpc_cost.ts`).
 *
 * A new transport has to pass the suite in `testing/call_conformance.ts` before it may carry calls. Most other tests of calls run
 * over every transport too (`testing/test_transports.ts`).
 */
export {
  type CallObserver,
  type ClientOptions,
  createClient,
  type Fallback,
  isNewerCall,
  type RpcClient,
  type RunningCall,
} from "./client/mod.ts";
export {
  continueTrace,
  DEFAULT_LIMITS,
  DEFAULT_TIMEOUT_MS,
  type Hello,
  type MethodStats,
  notStarted,
  ownRefusal,
  readTraceparent,
  type ServerStats,
  type Span,
  type Tracer,
  writeError,
  writeTraceparent,
} from "./call_conventions/mod.ts";
export { DeadPeerDetector, type OutputHold, outputHold, PushedStream, setOutputHold } from "./connection/mod.ts";
export { LatencyHistogram, serverLatencySummary } from "./stats/mod.ts";
export {
  createServer,
  currentCall,
  detached,
  type Handler,
  type HandlerOptions,
  markHealthCheck,
  openCall,
  outsideCalls,
  type ProcessOrigin,
  type RpcServer,
  type ServerLogEntry,
  type ServerOptions,
} from "./server/mod.ts";
