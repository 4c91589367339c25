/**
 * Remote procedure calls between processes, over any `Link`. `docs/internals/protocol.md` specifies the bytes,
 * `docs/internals/life-of-a-call.md` follows a call through the files, and a schema (`lib/schema`) describes each
 * method's parameters and result.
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
 * **A call pays only for the features that it uses.**
 * - Arguments are encoded directly into the link's buffer, after a header that is patched later. They are decoded
 *   directly from the received chunk.
 * - A deadline is an entry in a coarse bucket (`connection/deadline_queue.ts`), not a timer. A call with a long timeout
 *   gets its entry only after it has run for a while (`connection/deadline_sweep.ts`).
 * - The clock is read only when needed (`stats/latency_sampler.ts`). Calls in flight are found without hashing
 *   (`connection/call_table.ts`). Failures are handled by one object per connection (`Fallback`), not by one promise
 *   per call.
 * - A frame is sent first, and the bookkeeping is done while it travels: a plain request is sent before its promise is
 *   created, and an answer before its call is counted.
 * - An AbortController, a trace id and the caller's identity are created only when the handler asks for them. Streams,
 *   nested calls and queueing have separate code paths, which a plain call never enters.
 *
 * **Queueing.** A client queues calls while its connection is not writable or the server's limit is reached. A server
 * queues calls by priority (`admission/call_queue.ts`) in two cases: when a method is at its concurrency limit
 * (`admission/method_concurrency_limiter.ts`), which may adapt to its latency
 * (`admission/adaptive_concurrency_limit.ts`), and while handlers keep the CPU busy (`admission/time_slicer.ts`). A
 * stream waits for credit in bytes: it pulls an item from its source only when that item can be sent
 * (`connection/outgoing_stream.ts`, `connection/incoming_stream.ts`). A server stops reading from a client that does
 * not read its answers. A client always reads, or two full directions would deadlock.
 *
 * **Every call ends exactly once on each side**: by its answer, its deadline, cancellation or the loss of the
 * connection. `server/active_call.ts` and `client/pending_call.ts` have the state diagrams. When a call ends early, its
 * handler is notified through its `AbortSignal`, its generator's `return` and the streams that it reads, and its nested
 * calls are cancelled. A handler that keeps running counts as abandoned. A method with too many abandoned handlers
 * refuses calls.
 *
 * **Proxy methods** carry HTTP and TCP. `call_conventions/proxy_calls.ts` describes how their statistics, errors and
 * limits differ, and `connection/pushed_stream.ts` is their result stream.
 *
 * **Peers are not trusted.** `lib/net/wire` checks frames, compiled codecs check payloads, and every table has a named
 * limit (`call_conventions/call_limits.ts`). A protocol violation closes only the connection on which it occurred, with
 * a goaway that names the violated rule.
 *
 * **Turned down.** gRPC and HTTP/2: grpc-js takes several times as long as the Unix socket below it. One connection per
 * call. JSON. Callbacks with a message bus in between, which loses deadlines and back-pressure.
 *
 * Deadlines are measured on the monotonic clock. With many concurrent calls, a call costs 0.6 us apart from the
 * transport, including promises and codecs on both sides (`bun bench/load/rpc_cost.ts`).
 *
 * A new transport must pass the suite in `testing/call_conformance.ts` before it may carry calls. Most other tests of
 * calls also run over every transport (`testing/test_transports.ts`).
 */
export type { QueuedCall } from "./admission/mod.ts";
export * from "./client/mod.ts";
export {
  continueTrace,
  DEFAULT_LIMITS,
  DEFAULT_TIMEOUT_MS,
  type Hello,
  isTransient,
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
export {
  DeadPeerDetector,
  IncomingStream,
  type OutputHold,
  outputHold,
  PushedStream,
  setOutputHold,
} from "./connection/mod.ts";
export { LatencyHistogram, serverLatencySummary } from "./stats/mod.ts";
export * from "./server/mod.ts";
