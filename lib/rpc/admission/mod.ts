/**
 * Decides when a server runs a call, and sheds calls under overload. `MethodLimiter` bounds the running calls of a method,
 * by a fixed number or by an adaptive `ConcurrencyLimit`. `TimeSlicer` holds calls back while handlers keep the processor
 * busy. Both keep the waiting calls in a `CallQueue`. `EventSequencer` runs the events of one key one at a time.
 *
 * Shedding is on by default, so it acts only when calls would be lost anyway. Turned down: a limit that starts low, or
 * a short queue, which refuse batches that would succeed; and one limit for all methods, where a lock's `release` could
 * wait behind its `acquire`.
 */
export { type Delivery, EventSequencer } from "./event_sequencer.ts";
export { type Gated, MethodLimiter } from "./method_concurrency_limiter.ts";
export type { QueuedCall } from "./queued_call.ts";
export { type Sliced, TimeSlicer } from "./time_slicer.ts";
